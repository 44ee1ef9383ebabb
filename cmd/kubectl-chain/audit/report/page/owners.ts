import { markup, type Content } from '../../../../../src/text/html.ts';
import type { Summary } from '../collect.ts';
import { termText } from '../owners.ts';
import { table } from './markup.ts';
import { amount, capitalised } from './words.ts';

export const hasOwnerSection = ({ committees, owners }: Summary): boolean => committees.length + owners.length > 0;

export function ownerSection(summary: Summary): Content {
  const committees = summary.committees.map((term) => [
    capitalised(termText(term, summary)),
    term.members.map((name) => `${term.org}/${name}`).join(', '),
    amount(term.votesRequired, 'member'),
  ]);
  const owners = summary.owners.map((term) => [
    capitalised(termText(term, summary)),
    markup`<b>${term.namespaces.join(', ')}</b>${!term.clusters.includes('*') && markup`<small>in cluster ${term.clusters.join(', ')}</small>`}`,
    markup`${term.team}<small>${term.members.join(', ') || 'nobody'}</small>`,
    markup`${capitalised(term.votes)}<small>policy ${term.policy}</small>`,
  ]);
  return markup`<section id="owners"><h2>Committee and owners</h2>
    <p>The committee votes on people, teams and policies. While none is named, it consists of all voters. A team that owns a namespace approves the changes there, unless the committee has voted to step in for it.</p>
    ${committees.length > 0 && [markup`<h3>Committee</h3>`, table('committees', ['Time', 'Members', 'Its vote takes'], committees)]}
    ${owners.length > 0 && [markup`<h3>Owners</h3>`, table('owners', ['Time', 'Namespace', 'Team', 'A change needs'], owners)]}</section>`;
}
