import { createHash } from 'node:crypto';
import { hasReplicas, organisationsOf } from '../../../../../src/governance/replicas.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import type { Report } from '../collect.ts';
import { hasContent } from '../diffs.ts';
import { numberText } from '../progress.ts';
import { approverText, BASIS_TEXT, ratificationText, referenceOf, shortTime, type Row } from '../row.ts';
import { flagsOf } from '../scope.ts';
import { Chart } from './chart.ts';
import { Groups, groupsOf } from './groups.ts';
import { dataLine, headerRow } from './markup.ts';
import { hasOwnerSection, ownerSection } from './owners.ts';
import { policySection } from './policies.ts';
import { SCRIPT } from './script.ts';
import {
  exceptionSection,
  figureSection,
  filterOptions,
  headlineSection,
  objectionSection,
  unresolvedSection,
} from './sections.ts';
import { STYLE } from './style.ts';
import { amount, effectOf, GLOSSARY, labelOf, notesOf, placeOf, titleOf, whoOf } from './words.ts';
import { asTextContent, htmlText, markup, ownCode, type Content } from '../../../../../src/text/html.ts';

/** Whole lines of a report. In a page, a line with the diff may follow that of a row. */
export type Piece = string | { readonly text: string; readonly row: Row };

/** One file that loads nothing. Only the full list needs a script: its rows are data, of which the script shows a page at a time. */
export function* pagePieces(report: Report): Generator<Piece> {
  const { summary } = report;
  const source = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  const period = `${shortTime(summary.since)} to ${shortTime(summary.until)} UTC`;
  const [groups, chart] = [new Groups(), new Chart(report.scope)];
  for (const row of report.rows()) {
    groups.add(row);
    chart.add(row);
  }
  const policy = `default-src 'none'; script-src ${source(SCRIPT)}; style-src ${source(STYLE)}; base-uri 'none'; form-action 'none'`;
  // The first two lines must stay as every release wrote them, so that `--verify` reaches the version in the third.
  yield '<!doctype html>\n<html lang="en"><head><meta charset="utf-8">\n';
  yield linesOf([
    markup`<meta name="generator" content="kubectl-chain ${summary.version}" />`,
    markup`<meta http-equiv="Content-Security-Policy" content=${policy} />`,
    markup`<meta name="viewport" content="width=device-width, initial-scale=1" />`,
    markup`<title>Change report, ${summary.chain}, ${period}</title>`,
    ownCode('style', STYLE),
  ]);
  yield `</head><body>\n${linesOf([header(report, period)])}<main>\n`;
  yield linesOf([
    unresolvedSection(summary, groups),
    policySection(report),
    ...when(hasOwnerSection(summary), ownerSection(summary)),
    figureSection(summary, groups, chart.figure()),
    exceptionSection(summary, groups),
    objectionSection(summary, groups),
    listSection(groups),
    markup`<section id="terms"><h2>Terms</h2>
      <dl>${GLOSSARY.map(([term, meaning]) => markup`<dt>${term}</dt><dd>${meaning}</dd>`)}</dl></section>`,
    verifySection(report),
  ]);
  yield '</main>\n<div hidden id="data">\n';
  for (const row of report.rows()) yield { row, text: `${dataLine(shownRow(row))}\n` };
  yield `</div>\n${linesOf([ownCode('script', SCRIPT)])}</body></html>\n`;
}

const linesOf = (contents: readonly Content[]): string => contents.map((one) => `${htmlText(one)}\n`).join('');

function header({ summary }: Report, period: string): Content {
  const { namespace, clusters, chain, asOf } = summary;
  const where = namespace === null ? 'All namespaces' : `Namespace ${namespace}`;
  return markup`<header><h1>Change report</h1>
    <p class="period">${period}</p>
    <p>${where} of cluster${clusters.length === 1 ? '' : 's'} ${clusters.join(', ')}, from the log "${chain}". It shows what was known on ${shortTime(asOf)}. All times are UTC.</p>
    ${headlineSection(summary)}
    <nav><a href="#policies">Policies</a>${hasOwnerSection(summary) && markup` <a href="#owners">Owners</a>`} <a href="#figures">Figures</a> <a href="#exceptions">Exceptions</a> <a href="#objections">Rejections</a> <a href="#changes">Full list</a> <a href="#terms">Terms</a> <a href="#verify">How to verify this page</a></nav></header>`;
}

const HEADERS = ['Time', 'What', 'Why it got in', 'Author', 'Approved by', 'Reason or ticket', 'Policy', 'Applied by', 'Took effect']; // prettier-ignore

const listSection = (groups: Groups): Content => markup`<section id="changes"><h2>Full list of changes and events</h2>
  <p class="quiet">Exceptions come first. "Took effect" says whether observers saw the change arrive in the cluster; they check this for changes that needed approval.</p>
  <noscript><p>This table needs JavaScript. The same report as CSV has the same rows.</p></noscript>
  <div class="controls"><label>Search <input id="search" type="search" placeholder="person, object, ticket, policy" /></label>
  <label>Show <select id="kind">${filterOptions(groups)}</select></label>
  <label>From <input id="from" type="date" /></label> <label>To <input id="to" type="date" /></label></div>
  <p class="paging"><span id="count" role="status"></span> <button id="previous">Previous</button> <button id="next">Next</button></p>
  <table id="table">${headerRow(HEADERS)}<tbody id="rows"></tbody></table></section>`;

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
    <p>Anybody can edit a file. To check this one, save it as report.html and run the command below. It rebuilds the report from the log, compares the two, and prints MATCH if they are equal. It needs kubectl chain ${version} and access to a node. If the page shows the contents of changes (diffs), it also needs a member's key (--key), and prints UNPROVEN without one.</p>
    <pre id="command">kubectl chain report ${flagsOf(scope)} -o html --verify report.html</pre>
    <p>The MATCH line shows the hash that identifies the chain. Ask at least two ${isOneCompany ? 'members' : 'organisations'} to confirm that their chain has this hash:</p>
    <pre>${genesis}</pre>
    <p>Without access to a node, ask a member to run the first of these commands. The second checks the exported files offline, and proves the report as it stood at the end of the period.</p>
    <pre>kubectl chain export ${period} --out evidence
kubectl chain verify --bundle evidence --offline --genesis ${genesis} ${period}</pre>
    <p class="quiet">State of the log on ${shortTime(asOf)}: block ${log.height}, ${amount(log.size, 'record')} with the root hash ${log.root}. The period has ${numberText(log.to - log.from)} of them.</p>
    <h3>What this report does not prove</h3>
    <ul><li>That the cluster had no other changes. A change that bypassed the log appears only if an observer found it. The log does not show every period in which observers were down.</li>
    ${ofReplicas}<li>That a change was tested, safe or wise, or that its reason or ticket is true.</li>
    <li>That the policies ask for approval of the right things, or who the person behind a key is. User names are taken from the cluster as it reports them.</li></ul></section>`;
}

/** The fields in the order in which the script of the page reads them. */
function shownRow(row: Row): readonly unknown[] {
  const { basis, proposal, approvers, paths } = row;
  const details = [
    ...approvers.flatMap(({ member, reason }) => (reason === '' ? [] : [`${member} wrote: ${reason}`])),
    proposal === null ? '' : `Proposal ${proposal}`,
    paths.length === 0 ? '' : `Changed fields: ${paths.join(', ')}`,
  ];
  const lines = (texts: readonly string[]): string => texts.filter((line) => line !== '').join('\n');
  const own = [
    groupsOf(row).join(' '),
    labelOf(row),
    shortTime(row.time),
    basis && BASIS_TEXT[basis],
    effectOf(row),
    referenceOf(row),
  ];
  const foreign = [
    ...[titleOf(row), placeOf(row), whoOf(row), lines(approvers.map(approverText)), row.reason],
    ...[
      row.policies.join(', '),
      row.appliedBy,
      lines([ratificationText(row), ...notesOf(row)]),
      lines(details),
      row.source?.url ?? '',
      row.source?.commit ?? '',
      row.diff.join('\n'),
    ],
  ];
  return [...own, ...foreign.map(asTextContent), hasContent(row) ? 1 : 0];
}
