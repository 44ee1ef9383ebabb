import { expect, test } from 'vitest';
import { printList, type View } from '../../../../cmd/kubectl-chain/core/output/print.ts';
import type { Terminal } from '../../../../cmd/kubectl-chain/core/terminal/terminal.ts';

const view: View<{ readonly state: string }> = {
  kind: 'Thing',
  name: () => '',
  columns: [
    { header: 'STATE', cell: ({ state }) => state, watchWidth: 6 },
    { header: 'END', cell: () => 'x' },
  ],
};

test.each([
  [false, ''],
  [true, 'STATE      END\n'],
])('rows of a watch stay under their headers; on a terminal: %s', async (isStdoutTerminal, again) => {
  let out = '';
  const terminal = { isStdoutTerminal, nowMs: () => 0, stdout: (text: string) => (out += text) } as unknown as Terminal;
  for (const [i, state] of ['OPEN', 'OK', 'APPROVED'].entries())
    await printList(terminal, { watch: true, isContinued: i > 0 }, view, [{ state }]);
  expect(out).toBe(`STATE    END\nOPEN     x\nOK       x\n${again}APPROVED   x\n`);
});
