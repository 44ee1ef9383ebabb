/** Plays the `console` blocks of a page of the manual in a shell, and compares what they print. */
import { expect } from 'vitest';

const END = '== exit code ';

interface Step {
  /** The name before the prompt, on a page with several people. */
  readonly who: string;
  readonly command: string;
  readonly shown: readonly string[];
}

/** The commands of all `console` blocks, each with the lines of output that the page shows. */
export function stepsOf(page: string): Step[] {
  return [...page.matchAll(/^```console\n(.*?)^```$/gms)]
    .flatMap(([, block = '']) => block.split(/^(?=[a-z]*\$ )/m))
    .map((text) => {
      const who = text.slice(0, text.indexOf('$'));
      const [first = '', ...rest] = text
        .slice(who.length + 2)
        .trimEnd()
        .split('\n');
      const input = rest.filter((line) => line.startsWith('> ')).map((line) => line.slice(2));
      return { who, command: [first, ...input].join('\n'), shown: rest.slice(input.length) };
    });
}

/** Matches an output with these whole lines, in this order. `...` is any text, and columns may have any width. */
export function patternOf(lines: readonly string[]): RegExp {
  const escaped = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&').replaceAll(/ +/g, ' +');
  const patterns = lines.map(
    (line) =>
      `^${line
        .split(/ ?\.\.\. ?/)
        .map(escaped)
        .join('.*')}$`,
  );
  return new RegExp(patterns.join('[^]*'), 'm');
}

export function scriptOf(page: string): string {
  return ['exec 2>&1', ...stepsOf(page).map(({ command }) => `${command}\necho "${END}$?"`)].join('\n');
}

/** `stdout` is that of `scriptOf(page)`. */
export function expectAsPrinted(page: string, stdout: string): void {
  const steps = stepsOf(page);
  const results = [...stdout.matchAll(new RegExp(`(.*?)${END}(\\d+)\n`, 'gms'))];
  expect(steps).not.toEqual([]);
  for (const [i, { command, shown }] of steps.entries()) {
    const [, output, code] = results[i] ?? [];
    expect(code, `${command}\n${output}`).toBe(shown.some((line) => line.startsWith('error:')) ? '1' : '0');
    expect(output, command).toMatch(patternOf(shown));
  }
}
