import { describe, expect, test } from 'vitest';
import { clusterReports, isWatching } from '../../../../cmd/kubectl-chain/installation/gate/observer-reports.ts';
import { proposalIn } from '../../harness/committee.ts';
import { allFindings, openFindings } from '../../harness/findings.ts';
import { call, proposalOf } from '../../harness/objects.ts';
import { until } from '../../harness/outage.ts';
import { injector, type Injector } from './injector.ts';
import { decide, eventually, plugin, world } from './shared-playground.ts';

async function apply(body: Injector): Promise<void> {
  const { code, stderr } = await world.playground.kubectl('alice', ['apply', '--validate=false', '-f=-'], {
    stdin: JSON.stringify(body),
  });
  expect(code, stderr).toBe(0);
}

async function approve(body: Injector): Promise<number> {
  const id = proposalIn(await plugin('propose change -f=- --key=alice --yes', body));
  await world.committee.approve(id, ['bob', 'carol']);
  return id;
}

async function release(id: number, body: Injector): Promise<void> {
  await apply(body);
  await world.committee.until(id, ({ executed }) => executed === 1);
}

const found = async (): Promise<readonly string[]> =>
  (await allFindings(world.committee.reader)).flatMap(({ kind, objects }) =>
    objects.length === 0 ? [kind] : objects.map(({ name }) => name),
  );

describe('mutators', () => {
  test('an approval holds when another namespace is governed', async () => {
    await until('the observer watches', async () =>
      (await world.committee.reader.statuses()).every(({ status }) => clusterReports(status).some(isWatching)),
    );
    const [first, second] = [injector('mesh', '/v1'), injector('mesh', '/v2')];
    await release(await approve(first), first);
    const id = await approve(second);
    await decide('govern bank');
    await release(id, second);
  });

  test('P4: only an unvoted change that reaches a governed namespace is a finding', async () => {
    await release(await approve(injector('adopted', '/v2')), injector('adopted', '/v2'));
    await apply(injector('adopted', '/v1'));
    await apply(injector('mesh', '/v1'));
    await apply(injector('mesh', '/v1', {}, { version: '2' }));
    await apply(injector('by-name', '/v1', { 'kubernetes.io/metadata.name': 'lab' }));
    await apply(injector('by-label', '/v1', { injection: 'on' }));
    await apply(injector('unvoted', '/v1'));
    await expect.poll(found, eventually).toContain('unvoted');
    expect(await found()).toEqual(['unvoted']);
  });

  test('P4: an unvoted mutator is a finding once a label leads it into a governed namespace', async () => {
    const label = () =>
      call(world.playground, 'alice', '/api/v1/namespaces/shop', {
        method: 'PATCH',
        contentType: 'application/merge-patch+json',
        body: { metadata: { labels: { injection: 'on' } } },
      });
    await world.committee.approve(proposalOf(await label()), ['bob', 'carol']);
    expect((await label()).message).toBe('');
    await expect.poll(async () => new Set(await found()), eventually).toEqual(new Set(['unvoted', 'by-label']));
  });

  test('an edit that leads both elsewhere repairs the findings', async () => {
    for (const name of ['unvoted', 'by-label'])
      await apply(injector(name, '/v1', { 'kubernetes.io/metadata.name': 'lab' }));
    await expect.poll(() => openFindings(world.committee.reader), eventually).toEqual([]);
  });

  test('verify accepts a label that needed no vote', async () => {
    const shown = await plugin('verify mutatingwebhookconfiguration/mesh --key=alice');
    expect(shown).toMatch(/MATCH.*labels.* needed no vote/s);
  });
});
