import { createHash } from 'node:crypto';
import { hasReplicas, organisationsOf } from '../../../../../src/governance/replicas.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import { APPROVAL_TEXT, approvalKindOf } from '../approval-kinds.ts';
import type { Report, Summary } from '../collect.ts';
import { hasContent } from '../diffs.ts';
import { periodWords } from '../period-words.ts';
import { numberText } from '../progress.ts';
import { approverText, BASIS_TEXT, ratificationText, referenceOf, shortTime, type Row } from '../row.ts';
import { flagsOf, scopeWords } from '../scope.ts';
import { countsAgainst } from '../colour.ts';
import { answerSection } from './answer.ts';
import { accessSection } from './access-review.ts';
import { Groups, groupsOf, linkTo } from './groups.ts';
import { dataLine, headerRow } from './markup.ts';
import { policySection } from './policies.ts';
import { SCRIPT } from './script.ts';
import { exceptionSection, filterOptions, objectionSection } from './sections.ts';
import { STYLE } from './style.ts';
import {
  amount,
  capitalised,
  effectOf,
  GLOSSARY,
  labelOf,
  notesOf,
  placeOf,
  titleOf,
  whoOf,
  withShortNames,
} from './words.ts';
import { asTextContent, htmlText, markup, ownCode, type Content } from '../../../../../src/text/html.ts';

/** Whole lines of a report. In a page, a line with the diff may follow that of a row. */
export type Piece = string | { readonly text: string; readonly row: Row };

/** One file that loads nothing. Only the full list needs a script: its rows are data, of which the script shows a page at a time. */
export function* pagePieces(report: Report): Generator<Piece> {
  const { summary } = report;
  const source = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  const [groups, orgs] = [new Groups(), report.decisions.configuration.votesRequired.names];
  for (const row of report.listedRows()) groups.add(withShortNames(row, orgs), countsAgainst(row, summary));
  const policy = `default-src 'none'; script-src ${source(SCRIPT)}; style-src ${source(STYLE)}; base-uri 'none'; form-action 'none'`;
  // The first two lines must stay as every release wrote them, so that `--verify` reaches the version in the third.
  yield '<!doctype html>\n<html lang="en"><head><meta charset="utf-8">\n';
  yield linesOf([
    markup`<meta name="generator" content="kubectl-chain ${summary.version}" />`,
    markup`<meta http-equiv="Content-Security-Policy" content=${policy} />`,
    markup`<meta name="viewport" content="width=device-width, initial-scale=1" />`,
    markup`<title>Change report, ${summary.chain}, ${scopeWords(report.scope, summary.clusters)} ${periodWords(summary)}</title>`,
    ownCode('style', STYLE),
  ]);
  const sections = [
    ['exceptions', 'Exceptions', exceptionSection(summary, groups)],
    ['policies', 'Policies', policySection(report)],
    ['access', 'Access review', accessSection(report)],
    ['objections', 'Rejections', objectionSection(summary, groups)],
    ['changes', 'Full list', listSection(report, groups)],
    ['verify', 'How to verify this page', verifySection(report)],
    ['terms', 'Terms', termSection()],
  ] as const;
  const present = sections.filter(([, , content]) => content !== false);
  yield '</head><body><main>\n';
  yield linesOf([
    answerSection(summary),
    markup`<nav>${present.map(([id, name]) => markup`<a href="#${id}">${name}</a>`)}</nav>`,
    ...present.map(([, , content]) => content),
  ]);
  yield '</main>\n<div hidden id="data">\n';
  for (const row of report.listedRows()) yield { row, text: `${dataLine(shownRow(withShortNames(row, orgs)))}\n` };
  yield `</div>\n${linesOf([ownCode('script', SCRIPT)])}</body></html>\n`;
}

const linesOf = (contents: readonly Content[]): string => contents.map((one) => `${htmlText(one)}\n`).join('');

const termSection = (): Content => markup`<section id="terms"><h2>Terms</h2>
  <dl>${GLOSSARY.map(([term, meaning]) => markup`<dt>${term}</dt><dd>${meaning}</dd>`)}</dl></section>`;

const HEADERS = ['Time', 'What', 'Author', 'Approval', 'Reason or ticket', 'Took effect'];

function listSection({ summary, scope }: Report, groups: Groups): Content {
  const notStored = groups.count('not-stored');
  return markup`<section id="changes"><h2>Full list of changes and events</h2>
  <p>Exceptions come first. "Took effect" says whether an approved change was then seen in the cluster.
  ${notStored > 0 && markup` ${linkTo('not-stored', amount(notStored, 'change'))} passed the gate but never took effect.`}
  ${summary.refused > 0 && ` The gate also refused ${amount(summary.refused, 'attempt')}, which changed nothing.`}
  ${!scope.withControlPlane && ' Writes that needed no approval are listed only in a report that was made with --all.'}</p>
  <noscript><p>This table needs JavaScript. The same report as CSV has the same rows.</p></noscript>
  <div class="controls"><label>Search <input id="search" type="search" placeholder="person, object, ticket, policy" /></label>
  <label>Show <select id="kind">${filterOptions(groups)}</select></label>
  <label>From <input id="from" type="date" /></label> <label>To <input id="to" type="date" /></label></div>
  <p class="paging"><span id="count" role="status"></span> <button id="previous">Previous</button> <button id="next">Next</button></p>
  <table id="table">${headerRow(HEADERS)}<tbody id="rows"></tbody></table></section>`;
}

function completenessOf({ provenComplete, problems, openZones, gates }: Summary): Content {
  const verdict = provenComplete
    ? markup`<b>The list is proven complete for the log only.</b> Every record of this period was checked against the signed log, and none is missing.`
    : markup`<b class="open">Not proven complete:</b> ${problems.join('; ')}.`;
  const limits = [
    ...openZones.map(
      (cluster) =>
        `While its gate is down, cluster ${cluster} refuses only governed changes, so the log may lack other writes.`,
    ),
    ...Object.entries(gates).map(
      ([cluster, namespaces]) => `In cluster ${cluster}, the log covers only the namespaces ${namespaces.join(', ')}.`,
    ),
  ];
  return [verdict, limits.map((limit) => ` ${limit}`)];
}

function verifySection({ summary, scope, decisions }: Report): Content {
  const { configuration } = decisions;
  const isOneCompany = organisationsOf(configuration.validatorsAt(scope.untilMs)).length === 1;
  const hadReplicas = configuration.sets.some(
    ({ fromMs, validators }) => fromMs <= scope.untilMs && hasReplicas(validators),
  );
  const ofReplicas =
    hadReplicas &&
    markup`<li>That independent parties agree on the log. The replicas of a node belong to one company, and whoever controls one of them controls all.</li>`;
  const { since, until, genesis, log, asOf, version } = summary;
  const period = `--since ${since} --until ${until}`;
  return markup`<section id="verify"><h2>How to verify this page</h2>
    <p>${completenessOf(summary)}</p>
    <p>Anybody can edit a file. To check this one, save it as report.html and run the command below. It rebuilds the report from the log, compares the two, and prints MATCH if they are equal. It needs kubectl chain ${version} and access to a node. If the page shows the contents of changes (diffs), it also needs a member's key (--key), and prints UNPROVEN without one.</p>
    <pre id="command">kubectl chain report ${flagsOf(scope)} -o html --verify report.html</pre>
    <p>The MATCH line shows the hash that identifies the chain. Ask at least two ${isOneCompany ? 'members' : 'organisations'} to confirm that their chain has this hash:</p>
    <pre>${genesis}</pre>
    <p>Without access to a node, ask a member to run the first of these commands. The second checks the exported files offline, and proves the report for all namespaces, as it stood at the end of the period.</p>
    <pre>kubectl chain export ${period} --out evidence
kubectl chain verify --bundle evidence --offline --genesis ${genesis} ${period}</pre>
    <p class="quiet">State of the log on ${shortTime(asOf)}: block ${log.height}, ${amount(log.size, 'record')} with the root hash ${log.root}. The period has ${numberText(log.to - log.from)} of them.</p>
    <h3>What this report does not prove</h3>
    <ul><li>That the cluster had no other changes. A change that bypassed the log is counted only if monitoring found it and named its object. The log does not show every period in which monitoring was down.</li>
    ${ofReplicas}<li>That a change was tested, safe or wise, or that its reason or ticket is true.</li>
    <li>That the policies ask for approval of the right things, or who the person behind a key is. User names are taken from the cluster as it reports them.</li></ul></section>`;
}

/** The fields in the order in which the script of the page reads them. */
function shownRow(row: Row): readonly unknown[] {
  const { basis, proposal, approvers, paths, policies, appliedBy } = row;
  const [approval, reference] = [approvalKindOf(row), referenceOf(row)];
  const facts = [
    ...when(proposal !== null, `Proposal ${proposal}.`),
    ...when(policies.length > 0, `Policy ${policies.join(', ')}.`),
    ...when(basis !== '', `Basis: ${basis && BASIS_TEXT[basis]}.`),
    ...when(appliedBy !== '', `Applied by ${appliedBy}.`),
    ...when(reference !== '', `See: kubectl chain show ${reference}`),
  ];
  const details = [
    facts.join(' '),
    ...approvers.flatMap(({ member, reason }) => when(reason !== '', `${member} wrote: ${reason}`)),
    ...when(paths.length > 0, `Changed fields: ${paths.join(', ')}`),
  ];
  const lines = (texts: readonly string[]): string => texts.filter((line) => line !== '').join('\n');
  const own = [
    groupsOf(row).join(' '),
    labelOf(row),
    shortTime(row.time),
    capitalised(approval === undefined ? basis && BASIS_TEXT[basis] : APPROVAL_TEXT[approval]),
    effectOf(row),
  ];
  const foreign = [
    ...[titleOf(row), placeOf(row), whoOf(row), lines(approvers.map(approverText)), row.reason],
    ...[
      lines([ratificationText(row), ...notesOf(row)]),
      lines(details),
      row.source?.url ?? '',
      row.source?.commit ?? '',
      row.diff.join('\n'),
    ],
  ];
  return [...own, ...foreign.map(asTextContent), hasContent(row) ? 1 : 0];
}
