import { expect, test } from 'vitest';
import { wrap } from '../../../../src/text/wrap.ts';

test.each([
  ['Größe für Öl', ['Größe für ', 'Öl']],
  ['изменение цен', ['изменение ', 'цен']],
  ['価格を変更します', ['価格を変更', 'します']],
])('%s is wrapped by the columns that its characters take', (line, rows) => {
  expect(wrap(line, 10)).toEqual(rows);
});
