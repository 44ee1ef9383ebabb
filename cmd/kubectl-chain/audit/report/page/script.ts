/** Runs in the reader's browser. It creates nodes and sets their text, and never parses HTML. `shownRow` of page.ts makes its data. */
export const SCRIPT = String.raw`
'use strict';
const PAGE_ROWS = 100;
const PRINTED_ROWS_MAX = 5000;
const PRINTED_DIFF_LINES_MAX = 20;
const FIELDS = 'groups label time approval effect title place author approvers reason notes details source commit diff hasContent'.split(' ');
const byId = (id) => document.getElementById(id);
const number = (count) => count.toLocaleString('en-US');
const isIn = (row, group) => row.groups.split(' ').includes(group);
const headers = [...byId('table').tHead.rows[0].cells].map((cell) => cell.textContent);

const rows = [];
for (let element = byId('data').firstElementChild; element !== null; element = element.nextElementSibling) {
  const values = JSON.parse(element.textContent);
  if (element.className === 'diff') {
    rows.at(-1).diff = values.join('\n');
    continue;
  }
  const row = { isOpen: false, text: undefined };
  FIELDS.forEach((name, i) => (row[name] = values[i]));
  rows.push(row);
}
let matching = rows;
let first = 0;

function add(parent, tag, text = '', className = '') {
  const element = parent.appendChild(document.createElement(tag));
  element.textContent = text;
  element.className = className;
  return element;
}

function addDetails(line, row) {
  const details = document.createElement('tr');
  const cell = add(details, 'td', '', 'details');
  cell.colSpan = headers.length;
  add(cell, 'div', row.details);
  if (row.diff !== '') {
    const diff = add(cell, 'pre');
    const texts = row.diff.split('\n');
    const rest = texts.splice(row.isOpen ? Infinity : PRINTED_DIFF_LINES_MAX);
    for (const text of texts) add(diff, 'div', text, { '+': 'added', '-': 'removed' }[text[0]] ?? '');
    if (rest.length > 0) add(cell, 'div', 'The diff has ' + number(texts.length + rest.length) + ' lines. To print them all, open this row in the page first.', 'quiet');
  } else if (row.hasContent) add(cell, 'div', 'This page does not contain the diff. Members can read it until it expires.', 'quiet unprinted');
  line.after(details);
}

function addSource(cell, { source, commit }) {
  const link = add(add(cell, 'div'), 'a', source);
  if (/^https?:\/\//.test(source)) Object.assign(link, { href: source, rel: 'noopener noreferrer' });
  add(cell, 'small', (commit === '' ? '' : 'at ' + commit.slice(0, 12) + ', ') + 'according to the proposer');
}

function addRow(body, row, isPrinted) {
  const line = add(body, 'tr');
  add(line, 'td', row.time);
  const what = add(line, 'td');
  if (row.label !== '') add(what, 'span', row.label, isIn(row, 'harmless') ? 'badge handled' : isIn(row, 'exception') ? 'badge exception' : 'badge');
  if (isIn(row, 'unresolved')) add(what, 'span', 'Unresolved', 'badge unresolved');
  const button = add(what, 'button', row.title, 'title');
  add(what, 'small', row.place);
  add(what, 'small', row.notes);
  add(line, 'td', row.author);
  const approvers = add(line, 'td', row.approval);
  for (const [, member, time] of row.approvers.matchAll(/^(.*) \((.*)\)$/gm)) add(add(approvers, 'div', member + ' '), 'small', time);
  const reason = add(line, 'td', row.reason);
  if (row.source !== '') addSource(reason, row);
  add(line, 'td', row.effect, { yes: '', 'not checked': 'quiet' }[row.effect] ?? 'caution');
  headers.forEach((header, i) => (line.cells[i].dataset.label = header));
  button.setAttribute('aria-expanded', row.isOpen);
  if (row.isOpen || (isPrinted && row.details !== '')) addDetails(line, row);
  button.addEventListener('click', () => {
    row.isOpen = !row.isOpen;
    button.setAttribute('aria-expanded', row.isOpen);
    if (row.isOpen) addDetails(line, row);
    else line.nextElementSibling.remove();
  });
}

function show(from, count, isPrinted = false) {
  const shown = matching.slice(from, from + count);
  const body = document.createDocumentFragment();
  for (const row of shown) addRow(body, row, isPrinted);
  byId('rows').replaceChildren(body);
  const range = 'Rows ' + number(from + 1) + ' to ' + number(from + shown.length) + ' of ' + number(matching.length);
  const filters = ['search', 'kind', 'from', 'to'].filter((id) => byId(id).value !== '').map((id) => id + ': ' + (byId(id).selectedOptions?.[0].text ?? byId(id).value));
  const filtered = filters.length === 0 ? '' : ', filtered from ' + number(rows.length) + ' (' + filters.join(', ') + ')';
  byId('count').textContent = (shown.length === 0 ? 'No rows' : range) + filtered + '.';
  byId('previous').disabled = from === 0;
  byId('next').disabled = from + count >= matching.length;
}

function turn(to) {
  first = to;
  show(first, PAGE_ROWS);
}

function filter() {
  const [search, kind, from, to] = ['search', 'kind', 'from', 'to'].map((id) => byId(id).value);
  const words = search.toLowerCase().split(/\s+/).filter((word) => word !== '');
  const textOf = (row) => (row.text ??= FIELDS.slice(1, -2).map((name) => row[name]).join('\n').toLowerCase());
  matching = rows.filter(
    (row) =>
      (kind === '' || isIn(row, kind)) &&
      row.time >= from &&
      (to === '' || row.time.slice(0, 10) <= to) &&
      words.every((word) => textOf(row).includes(word)),
  );
  turn(0);
}

for (const id of ['search', 'kind', 'from', 'to']) byId(id).addEventListener('input', filter);
byId('previous').addEventListener('click', () => turn(first - PAGE_ROWS));
byId('next').addEventListener('click', () => turn(first + PAGE_ROWS));
for (const link of document.querySelectorAll('a[data-kind]'))
  link.addEventListener('click', () => {
    for (const id of ['search', 'from', 'to']) byId(id).value = '';
    byId('kind').value = link.dataset.kind;
    filter();
  });
addEventListener('beforeprint', () => {
  show(0, PRINTED_ROWS_MAX, true);
  if (matching.length > PRINTED_ROWS_MAX) byId('count').append(' THE OTHER ROWS ARE NOT PRINTED: filter by date to print them in parts.');
});
addEventListener('afterprint', () => turn(first));
filter();
`;
