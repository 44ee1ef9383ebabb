import { expect, test } from 'vitest';
import type { FakeTransport } from '../../client/fake-node.ts';
import { decideBy } from '../../modules/committee/company.ts';
import { FOUNDERS, owned, twoTeams } from '../../modules/committee/two-teams.ts';
import { cleanUp } from '../fake-terminal.ts';
import { Audited } from '../report/quarter.ts';

cleanUp();

const EMPTY_LIST = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [] });

/** What `check` asks for in an empty cluster. */
async function costOfCheck(namespaces: number): Promise<{ processes: number; requests: number }> {
  const chain = twoTeams();
  const added = Array.from({ length: namespaces - 2 }, (_, i) => owned(chain, `shop-${i + 2}`, 'shop'));
  expect(decideBy(chain, FOUNDERS, ...added)).toBe('EXECUTED');
  const { world } = new Audited(chain);
  let processes = 0;
  world.kubectl = (words) => {
    processes += 1;
    const isJson = words.includes('--raw') || words.includes('--output=json');
    return { code: 0, stdout: Buffer.from(isJson ? EMPTY_LIST : ''), stderr: '' };
  };
  const { out } = await world.run('check', '-o=json');
  expect(out).toContain(`shop-${namespaces - 1}`);
  return { processes, requests: (world.transport as FakeTransport).asked.length };
}

test('with ten times the namespaces, check starts no more kubectl processes and sends no more requests', async () => {
  const [few, many] = [await costOfCheck(3), await costOfCheck(30)];
  expect(many.processes).toBe(few.processes);
  expect(many.processes).toBeLessThanOrEqual(22);
  expect(many.requests).toBeLessThanOrEqual(few.requests);
});
