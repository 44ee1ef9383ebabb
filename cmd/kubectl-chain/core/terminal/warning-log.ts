import type { Terminal } from './terminal.ts';

/** Remembers the warnings of a run, so that a command can repeat them where a pager or a long review has covered them. */
export function withWarningLog(terminal: Terminal): Terminal {
  const warnings: string[] = [];
  let isInWarning = false;
  return {
    ...terminal,
    warnings: () => warnings,
    stderr(text) {
      for (const line of text.split('\n').slice(0, -1)) {
        const isRemedy = isInWarning && line.startsWith('  ');
        isInWarning = isRemedy || line.startsWith('warning: ');
        if (isInWarning) warnings.push((isRemedy ? (warnings.pop() ?? '') : '') + `${line}\n`);
      }
      terminal.stderr(text);
    },
  };
}
