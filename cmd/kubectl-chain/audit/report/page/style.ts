export const STYLE = `
:root { --ink: #1b2430; --quiet: #5a6573; --line: #d9dee5; --blue: #24599c; --red: #b3261e; --amber: #8a5200; --green: #17663a; }
* { box-sizing: border-box; print-color-adjust: exact; }
body { max-width: 1120px; margin: 0 auto; padding: 32px 24px; font: 15px/1.45 system-ui, sans-serif; color: var(--ink); background: #fff; }
h1 { margin: 8px 0; font-size: 1.8em; line-height: 1.25; text-wrap: balance; overflow-wrap: anywhere; }
h2 { margin: 40px 0 8px; padding-bottom: 6px; border-bottom: 2px solid var(--ink); font-size: 1.4em; break-after: avoid; }
h3 { margin: 24px 0 2px; font-size: 1.1em; break-after: avoid; }
p { margin: 6px 0; overflow-wrap: anywhere; }
h2 + p:not(:last-child), h3 + p { break-after: avoid; }
a { color: var(--blue); }
nav { display: flex; flex-wrap: wrap; gap: 4px 20px; margin-top: 20px; }
.quiet, small { color: var(--quiet); }
small { display: block; font-size: 0.9em; }
.caution { color: var(--amber); font-weight: 600; }
.open { color: var(--red); font-weight: 600; }
.verdict { margin: 8px 0 16px; padding: 20px 24px; border-left: 8px solid var(--level); }
.verdict.green { --level: var(--green); background: #ebf6ef; }
.verdict.amber { --level: var(--amber); background: #fdf1dc; }
.verdict.red { --level: var(--red); background: #fcedec; }
.level { padding: 1px 10px; border: 2px solid; border-radius: 4px; color: var(--level); font-weight: 700; }
.changes { font-size: 1.25em; }
.changes + b { display: block; margin-top: 14px; }
#reasons { margin: 0; padding-left: 1.2em; }
#reasons li { margin-top: 4px; }
dl { display: grid; grid-template-columns: max-content 1fr; gap: 4px 20px; }
dt { font-weight: 600; }
dd { margin: 0; }
.badge { display: inline-block; margin-right: 6px; padding: 0 8px; border-radius: 9px; background: #e6ebf1; font-size: 0.85em; font-weight: 600; }
.badge.exception { background: #fbe3b8; }
.badge.handled { background: #dff3e5; color: var(--green); }
.badge.unresolved { background: var(--red); color: #fff; }
table { width: 100%; border-collapse: collapse; table-layout: fixed; font-size: 13px; }
th, td { padding: 6px 8px; border-bottom: 1px solid var(--line); text-align: left; vertical-align: top; overflow-wrap: anywhere; }
td { white-space: pre-line; }
th { background: #f2f4f7; }
tr { break-inside: avoid; }
th:first-child { width: 8em; }
.listed th:nth-child(2) { width: 23%; }
.listed th:nth-child(3) { width: 12%; }
.listed th:nth-child(4) { width: 15%; }
.access th:first-child { width: 16%; }
.access th:nth-child(2) { width: 38%; }
.owners th:first-child { width: 16%; }
.policies th:first-child { width: 17%; }
td div + div { margin-top: 3px; }
#table th:nth-child(2) { width: 27%; }
#table th:nth-child(3) { width: 12%; }
#table th:nth-child(4) { width: 25%; }
#table th:nth-child(6) { width: 11%; }
#table td:nth-child(4) small { display: inline-block; }
.details { padding: 10px 16px; background: #f8f9fb; }
pre { margin: 8px 0; padding: 10px 12px; border: 1px solid var(--line); border-radius: 4px; background: #fff; font: 0.9em/1.45 ui-monospace, monospace; white-space: pre-wrap; overflow-wrap: anywhere; }
.added { background: #dff3e5; }
.removed { background: #fbe3e1; }
.controls { display: flex; align-items: center; flex-wrap: wrap; gap: 8px 18px; margin: 12px 0; }
input, select, button { padding: 4px 8px; font: inherit; }
select { max-width: 70vw; }
#search { width: 20em; max-width: 70vw; }
.paging { display: flex; align-items: center; gap: 8px; break-after: avoid; }
#count { flex: 1; }
button.title { display: block; padding: 0; border: 0; background: none; color: var(--blue); text-align: left; overflow-wrap: anywhere; cursor: pointer; user-select: text; }
button.title::before { content: '\\25B8\\A0'; }
button.title[aria-expanded='true']::before { content: '\\25BE\\A0'; }
@media screen and (max-width: 900px) {
  body { padding: 16px 12px; }
  .verdict { padding: 14px; }
  h1 { font-size: 1.4em; }
  .changes { font-size: 1.1em; }
  .details { padding: 8px; }
  .details::before { content: none; }
  thead, td:empty { display: none; }
  table, tbody, tr, td, dl { display: block; }
  tr { padding: 6px 0; border-top: 1px solid var(--line); }
  td { display: flow-root; padding: 2px 0 2px 7em; border: 0; }
  td::before { content: attr(data-label); float: left; width: 6.5em; margin-left: -7em; color: var(--quiet); font-weight: 400; }
}
@page { margin: 14mm; @bottom-right { content: 'Page ' counter(page) ' of ' counter(pages); font: 9px sans-serif; } }
@media print {
  body { max-width: none; padding: 0; font-size: 11px; }
  nav, .controls, .unprinted, .paging button, button.title::before { display: none; }
  table { font-size: 10px; }
  th, td { padding: 3px 6px; }
  a, button.title { color: inherit; text-decoration: none; }
  .details { padding: 3px 6px 6px 8.6em; background: none; color: var(--quiet); }
  pre { margin: 3px 0; padding: 4px 6px; color: var(--ink); }
  tr:has(+ tr .details) { break-after: avoid; }
  tr:has(+ tr .details) td { border: 0; }
  #terms, #verify { break-inside: avoid; }
}
`;
