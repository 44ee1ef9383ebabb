/** Draws the picture of the README from the output of the quickstart. It only leaves lines out, and marks where. */

const COLUMNS = 104;
const CHARACTER_PX = 7.8;
const LINE_PX = 18;
const MARGIN_PX = 20;
const OMITTED = '…';

interface Run {
  readonly command: string;
  readonly output: readonly string[];
}

function runsOf(transcript: string): Run[] {
  return transcript
    .split(/^\$ /m)
    .slice(1)
    .map((text) => {
      const [command = '', ...output] = text.split('\n');
      return { command, output: output.filter((line) => !/^(?:$|# |== | {2}ok: )/.test(line)) };
    });
}

/** The lines of a proposal, its review, a refusal and the history. @throws Error if the transcript lacks one of them. */
function scenesOf(transcript: string): string[] {
  let rest = runsOf(transcript);
  const next = (start: string, shown: RegExp): string[] => {
    const index = rest.findIndex(({ command }) => command.startsWith(start));
    const run = rest[index];
    if (run === undefined) throw new Error(`\`${start}\` is missing: give the output of a complete quickstart`);
    rest = rest.slice(index + 1);
    const lines = run.output.map((line) => (shown.test(line) && line !== '...' ? line : OMITTED));
    return [`$ ${run.command}`, ...lines.filter((line, i) => line !== OMITTED || lines[i - 1] !== OMITTED)];
  };
  return [
    '# Alice proposes a new image; her command waits for the second vote, and then applies it',
    ...next('kubectl chain propose change', /./),
    '',
    '# Bob reads exactly the change, and signs it',
    ...next('kubectl chain approve', /./),
    '',
    '# Alone she gets no further, although she is cluster-admin',
    ...next('kubectl set image', /./),
    '',
    '# Who changed what, who approved, and why',
    ...next('kubectl chain audit', /^(?:INDEX|\d)/),
  ];
}

function styleOf(line: string): string {
  if (line.startsWith('$ ')) return 'command';
  if (line.startsWith('# ')) return 'comment';
  if (line === OMITTED || line.startsWith('INDEX')) return 'faint';
  if (/^error| refused/.test(line)) return 'refused';
  if (/2 of 2| voted$/.test(line)) return 'admitted';
  return /^~|^ .* -> /.test(line) ? 'change' : 'plain';
}

function wrapped(line: string): string[] {
  const end = line.length > COLUMNS ? line.lastIndexOf(' ', COLUMNS) : -1;
  return end <= 0 ? [line] : [line.slice(0, end), ...wrapped(line.slice(end + 1))];
}

/** No-break spaces keep the columns in every renderer. */
const escaped = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll(' ', '\u00a0');

/** A dark terminal, which reads the same on light and dark pages. */
export function pictureOf(transcript: string): string {
  const rows = scenesOf(transcript).flatMap((line) => wrapped(line).map((text) => ({ text, style: styleOf(line) })));
  const width = Math.ceil(COLUMNS * CHARACTER_PX) + 2 * MARGIN_PX;
  const height = rows.length * LINE_PX + 2 * MARGIN_PX;
  const texts = rows.flatMap(({ text, style }, i) =>
    text === ''
      ? []
      : `<text class="${style}" x="${MARGIN_PX}" y="${MARGIN_PX + 13 + i * LINE_PX}">${escaped(text)}</text>`,
  );
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">
<title>Alice proposes a change, Bob approves it, another one is refused, and the audit shows both</title>
<style>
text { font-family: ui-monospace, Menlo, Consolas, 'DejaVu Sans Mono', monospace; font-size: 13px; fill: #c9d1d9 }
.command { fill: #fff; font-weight: bold } .comment { fill: #79c0ff } .faint { fill: #8b949e }
.change { fill: #e3b341 } .refused { fill: #ff7b72 } .admitted { fill: #56d364 }
</style>
<rect x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8" fill="#161b22" stroke="#30363d"/>
${texts.join('\n')}
</svg>
`;
}
