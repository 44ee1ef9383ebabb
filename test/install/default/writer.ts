import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Site } from '../outages.ts';

/** The most that a proposal can have. They last for eight minutes. */
const APPROVED = 500;

export interface SeenWrite {
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  readonly tookMs: number;
  readonly failure?: string;
}

/** Has Alice and Bob approve ConfigMaps, and starts `write-steadily.ts`. The result stops it, and returns what it saw. */
export async function startWriter(
  { machine, dir, people }: Site,
  plugin = 'kubectl chain',
): Promise<() => Promise<readonly SeenWrite[]>> {
  const items = Array.from({ length: APPROVED }, (_, n) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `approved-${n}`, namespace: 'shop' },
  }));
  const [file, stop] = [join(dir, 'approved.json'), join(dir, 'stop')];
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const proposed = await people.must('alice', `${plugin} propose change -f ${file} --yes`);
  for (const who of ['alice', 'bob'])
    await people.must(who, `${plugin} approve ${/proposal\/(\d+)/.exec(proposed)?.[1]} --yes`);
  rmSync(stop, { force: true });
  const running = machine.run(process.execPath, [join(import.meta.dirname, 'write-steadily.ts'), dir, file]);
  return async () => {
    writeFileSync(stop, '');
    const { code, out, err } = await running;
    writeFileSync(join(dir, 'writes.jsonl'), out);
    assert.equal(code, 0, err);
    return out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as SeenWrite);
  };
}
