import { createHash } from 'node:crypto';
import { visibleLines } from '../../../../src/codec/visible-text.ts';
import { counted } from '../../config/change-review.ts';
import { jsonText } from '../../output/json.ts';
import { chartOf } from './chart.ts';
import type { Report, Summary } from '../collect.ts';
import { hasContent } from '../diffs.ts';
import { openZoneLimit } from '../open-zones.ts';
import { SCRIPT } from './script.ts';
import { STYLE } from './style.ts';
import { numberText } from '../progress.ts';
import { approverText, EXCEPTIONS, ratificationText, referenceOf, shortTime, type Exception, type Row } from '../row.ts';
import { flagsOf } from '../scope.ts';

/** Whole lines of a report. In a page, a line with the diff may follow that of a row. */
export type Piece = string | { readonly text: string; readonly row: Row };

/** The section of the exceptions shows so many of each kind; the table has all. */
const EXCEPTIONS_SHOWN_MAX = 20;

const EXPLAINED: Readonly<Record<Exception, readonly [title: string, meaning: string]>> = {
  incomplete: ['Not complete', 'The log could not prove that nothing is missing.'],
  'break-glass': [
    'Break-glass',
    'In an incident, an authorised person may make changes without approval. The other organisations must accept (ratify) them afterwards.',
  ],
  ticket: [
    'Emergency ticket',
    'While approvals were unavailable, a person made a change with a ticket that was issued in advance. It must be ratified afterwards.',
  ],
  'no-quorum': [
    'Without a quorum',
    'The chain could not decide, so a node admitted the change alone and recorded it later, without its content.',
  ],
  brake: ['Brake', 'One organisation stopped approved changes for a time.'],
  finding: ['Finding', 'Observers found a change that bypassed the log, or a control that did not work.'],
  warned: [
    'Only warned',
    'A policy asked for approval, but was set to warn only, so the change went through without it.',
  ],
  'self-approved': ['Self-approved', 'An author of the change was also one of its approvers.'],
  exempt: ['Exempt', 'A user or program that is exempt from a policy made changes without approval.'],
  'gate-open': ['Gate open', 'A policy was in force, but the gate was not yet installed for all that it covers.'],
  weakened: ['Weakened policy', 'A vote changed the rules so that they demand less than before.'],
  gap: [
    'Gap',
    'Too few observers saw the gate answer, so changes that need no approval could be made without a record.',
  ],
  unobserved: [
    'Not observed',
    'The log shows that the cluster was not watched, so a bypass could have gone unnoticed.',
  ],
  'frozen-key': ['Frozen key', 'The key of a member was blocked, for example because it was lost or stolen.'],
};
const VERBS: Readonly<Record<string, string>> = {
  CREATE: 'Create',
  UPDATE: 'Update',
  DELETE: 'Delete',
  CONNECT: 'Connect to',
};

/** Every text that is not a constant of this file goes through `html` or `data`. */
const html = (text: string): string => visibleLines(text).replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);

/** Without `<`, nothing can end the element or begin a comment in it. */
const data = (value: unknown): string => jsonText(value).replaceAll('<', '\\u003c');

const [DIFF_START, DATA_END] = ['<script type="application/json" class="diff">', '</script>'];

export const diffLine = (diff: readonly string[]): string => `${DIFF_START}${data(diff)}${DATA_END}`;

/** Undefined unless the line is exactly what `diffLine` makes, and so contains nothing else. */
export function diffIn(line: string): readonly string[] | undefined {
  if (!line.startsWith(DIFF_START)) return undefined;
  try {
    const diff = (JSON.parse(line.slice(DIFF_START.length, -DATA_END.length)) as readonly unknown[]).map(String);
    return diffLine(diff) === line ? diff : undefined;
  } catch {
    return undefined;
  }
}

/** One file that loads nothing. The summary and the exceptions need no script; the rows are data, of which the script shows a page at a time. */
export function* pagePieces(report: Report): Generator<Piece> {
  const { summary } = report;
  const source = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  const period = `${shortTime(summary.since)} to ${shortTime(summary.until)} UTC`;
  const where = summary.namespace === null ? 'All namespaces' : `Namespace ${summary.namespace}`;
  const kinds = EXCEPTIONS.filter((kind) => summary.exceptions[kind] > 0);
  const unnamed = ['incomplete', ...(summary.openZones.length === 0 ? ['no-quorum', 'gap'] : []), ...kinds];
  const absent = EXCEPTIONS.filter((kind) => !unnamed.includes(kind));
  yield `<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta name="generator" content="kubectl-chain ${summary.version}">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src ${source(SCRIPT)}; style-src ${source(STYLE)}; base-uri 'none'; form-action 'none'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Change report, ${html(summary.chain)}, ${period}</title>
<style>${STYLE}</style></head><body>
<header><h1>Change report</h1>
<p class="period">${period}</p>
<p>${html(`${where} of cluster${summary.clusters.length === 1 ? '' : 's'} ${summary.clusters.join(', ')}, from the log "${summary.chain}".`)} All times are UTC.</p>
<nav><a href="#exceptions">Exceptions</a> <a href="#changes">All changes</a> <a href="#verify">How to verify this page</a></nav></header>
<main>
${summarySection(summary)}
${chartOf(report)}
<section id="exceptions"><h2>Exceptions</h2>
${kinds.map((kind) => exceptionSection(report, kind)).join('\n')}
${absent.length === 0 ? '' : `<p class="quiet">None recorded in this period: ${absent.map((kind) => EXPLAINED[kind][0].toLowerCase()).join(', ')}.</p>`}
</section>
<section id="changes"><h2>All changes</h2>
<noscript><p>This table needs JavaScript. The same report as CSV has the same rows.</p></noscript>
<div class="controls"><label>Search <input id="search" type="search" placeholder="person, object, ticket, policy"></label>
<label>Show <select id="kind"><option value="">everything</option><option value="exception">all exceptions</option>${kinds.map((kind) => `<option value="${kind}">${EXPLAINED[kind][0].toLowerCase()}</option>`).join('')}<option value="approved">approved by vote</option><option value="free">needed no vote</option><option value="rules">changes of the rules</option></select></label>
<label>From <input id="from" type="date"></label> <label>To <input id="to" type="date"></label></div>
<p class="paging"><span id="count" role="status"></span> <button id="previous">Previous</button> <button id="next">Next</button></p>
<div class="wide"><table id="table"><thead><tr><th>Time<th>Change<th>Author<th>Approved by<th>Reason or ticket<th>Policy<th>Applied by<th>Stored</thead><tbody id="rows"></tbody></table></div>
<p class="quiet">"Stored" says whether observers saw the change arrive in the cluster. They confirm this only for changes that needed votes.</p>
</section>
${verifySection(report)}
</main>
<div hidden id="data">
`;
  for (const row of report.rows())
    yield { row, text: `<script type="application/json">${data(shownRow(row))}${DATA_END}\n` };
  yield `</div>\n<script>${SCRIPT}</script>\n</body></html>\n`;
}

function summarySection(summary: Summary): string {
  const { changes, approved, exceptional, exceptions, provenComplete, problems, gates, openZones } = summary;
  const total = Object.values(exceptions).reduce((sum, count) => sum + count);
  const figure = (count: number, words: string, style = ''): string =>
    `<li class="${style}"><b>${numberText(count)}</b>${words}</li>`;
  const caveats = html(openZones.map((cluster) => ` The gate of ${openZoneLimit(cluster)}.`).join(''));
  const verdict = provenComplete
    ? `<p class="verdict"><b>Proven complete${caveats === '' ? '' : ' for the log only'}.</b> Every record of the log in this period was read and checked against the signatures of the organisations. None is missing.${caveats}</p>`
    : `<p class="verdict bad"><b>Not proven complete:</b> ${html(problems.join('; '))}.${caveats}</p>`;
  const limits = Object.entries(gates).map(
    ([cluster, namespaces]) => ` In cluster ${cluster}, the log covers only the namespaces ${namespaces.join(', ')}.`,
  );
  return `${verdict}
<ul class="figures">${figure(changes, 'changes')}${figure(approved, 'approved by vote')}${figure(changes - approved - exceptional, 'needed no vote')}${figure(exceptional, 'made without the usual approval', exceptional > 0 ? 'bad' : '')}${figure(total, 'exceptions in all', total > 0 ? 'bad' : '')}</ul>
<p class="quiet">Admitted but never stored: ${numberText(summary.notStored)}. Changes of the rules, each by vote: ${numberText(summary.configurationChanges)}. Refused attempts, which changed nothing: ${numberText(summary.refused)}. Routine writes of Kubernetes itself: ${numberText(summary.controlPlaneWrites)}.${html(limits.join(''))}</p>`;
}

const titleOf = ({ operation, object }: Row): string =>
  `${VERBS[operation] ?? ''} ${object}`.trim().replace(/^./, (first) => first.toUpperCase());
const placeOf = ({ cluster, namespace }: Row): string =>
  [cluster === '*' ? 'all clusters' : cluster, namespace].filter((part) => part !== '').join(' / ');

function exceptionSection(report: Report, kind: Exception): string {
  const [[title, meaning], count] = [EXPLAINED[kind], report.summary.exceptions[kind]];
  const lines = report
    .rowsOf(kind)
    .take(EXCEPTIONS_SHOWN_MAX)
    .map((row) => {
      const { time, author, reason, notes, approvers, policies, ratification } = row;
      const facts = [
        ...notes,
        ...(approvers.length === 0 ? [] : [`approved by ${approvers.map(({ member }) => member).join(', ')}`]),
        ...(row.type === 'change' && policies.length > 0 ? [`policy ${policies.join(', ')}`] : []),
      ];
      const style = ratification?.state === 'ratified' ? 'good' : 'open';
      const vote = ratification === null ? '' : `<div class="${style}">${html(ratificationText(row))}</div>`;
      return `<tr><td>${shortTime(time)}<td>${html(titleOf(row))}<small>${html(placeOf(row))}</small><td>${html(author)}<td>${html(reason)}<td>${vote}${facts.map((fact) => `<div>${html(fact)}</div>`).join('')}</tr>`;
    });
  const more = `<p class="quiet">These are the first ${EXCEPTIONS_SHOWN_MAX}. <a href="#changes" data-kind="${kind}">The table has all ${numberText(count)}.</a></p>`;
  return `<article><h3>${title} <span class="badge exception">${numberText(count)}</span></h3><p>${meaning}</p>
<div class="wide"><table><thead><tr><th>Time<th>What<th>Who<th>Reason or incident<th>Details</thead><tbody>
${[...lines].join('\n')}
</tbody></table></div>${count > EXCEPTIONS_SHOWN_MAX ? more : ''}</article>`;
}

function verifySection({ summary, scope }: Report): string {
  const { since, until, genesis, log, asOf, version } = summary;
  const period = `--since ${since} --until ${until}`;
  return `<section id="verify"><h2>How to verify this page</h2>
<p>Anybody can edit a file. This command makes the report again from the log, compares it with this file, saved as report.html, and prints MATCH if they are equal. It needs kubectl chain ${version} and access to a node of any organisation; with a member's key (--key), it checks the diffs too.</p>
<pre id="command">${html(`kubectl chain report ${flagsOf(scope)} -o html --verify report.html`)}</pre>
<p>MATCH names the hash of the chain. Ask at least two organisations whether it is theirs:</p>
<pre>${genesis}</pre>
<p>Without access to a node, ask a member to run the first of these commands. The second proves from its files, offline, who approved each change.</p>
<pre>kubectl chain export ${period} --out evidence
kubectl chain verify --bundle evidence --offline --genesis ${genesis} ${period}</pre>
<p class="quiet">State of the log on ${shortTime(asOf)}: block ${log.height}, ${counted(log.size, 'record')} with the root hash ${log.root}. The period has ${numberText(log.to - log.from)} of them.</p>
<h3>What this report does not prove</h3>
<ul><li>That the cluster had no other changes. A change that bypassed the log appears only if an observer found it. The log does not show every time in which observers were down.</li>
<li>That a change was tested, safe or wise, or that its reason or ticket is true.</li>
<li>That the policies ask for approval of the right things, or who the person behind a key is. The cluster states the names of its users.</li></ul></section>`;
}

/** The fields in the order in which the script of the page reads them. */
function shownRow(row: Row): readonly unknown[] {
  const { exception, type, proposal, approvers, paths } = row;
  const kind = exception ?? (type === 'configuration' ? 'rules' : proposal === null ? 'free' : 'approved');
  const label = exception === null ? (type === 'configuration' ? 'Rules' : '') : EXPLAINED[exception][0];
  const details = [
    ...row.notes,
    ratificationText(row),
    ...approvers.flatMap(({ member, reason }) => (reason === '' ? [] : [`${member} wrote: ${reason}`])),
    proposal === null ? '' : `Proposal ${proposal}`,
    paths.length === 0 ? '' : `Changed fields: ${paths.join(', ')}`,
  ];
  const texts = [
    ...[
      kind,
      label,
      shortTime(row.time),
      titleOf(row),
      placeOf(row),
      row.author,
      approvers.map(approverText).join('\n'),
    ],
    ...[row.reason, row.policies.join(', '), row.appliedBy, row.stored, referenceOf(row)],
    ...[details.filter((line) => line !== '').join('\n'), row.diff.join('\n')],
  ];
  return [...texts.map(visibleLines), hasContent(row) ? 1 : 0];
}
