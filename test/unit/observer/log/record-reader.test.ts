import { expect, onTestFinished, test, vi } from 'vitest';
import type { AdmittedRecord } from '../../../../src/observer/drift/admitted-record.ts';
import { RecordReader } from '../../../../src/observer/log/record-reader.ts';
import { pod, spooled } from '../../modules/admission/spools.ts';
import { alone, changeOf, CLUSTER, type ChainOptions } from '../../state-machine/test-chain.ts';
import { DecidedChain, Node } from '../../replica/snapshot/snapshot-fixture.ts';

const { group, resource, namespace, name } = pod().attributes;
const object = { group, resource, namespace, name };

const spec = {
  clusters: ['*'],
  mode: 'warn',
  match: [{ resources: [{ group, resource }] }],
  require: { approvals: 2 },
};

async function history(options: ChainOptions = {}) {
  const chain = alone({ hooks: 2, policies: [], ...options }).ready();
  const first = chain.review(changeOf('one', object), ['alpha', 'beta']);
  chain.run(spooled(0, '', [pod('another'), pod(), pod()]));
  chain.review(changeOf('without the other hook', object));
  chain.review(changeOf('of another object', { ...object, name: 'another' }), ['alpha', 'beta']);
  const second = chain.review(changeOf('two', object), ['beta', 'alpha']);
  const decided = new DecidedChain(chain);
  decided.note();
  const { store, app } = await Node.of(decided);
  const records = new RecordReader({
    cluster: CLUSTER,
    reader: app,
    store,
    connected: () => [],
    findBody: () => Promise.resolve(undefined),
    keepBody: () => Promise.resolve(),
    bodyOrgs: () => [],
  });
  const found: (AdmittedRecord | null)[] = [];
  for await (const record of records.of(object)) found.push(record);
  return { chain, records, found, first, second };
}

test('P4: the admitted changes of an object are found with their witnesses, also those before writes of the control plane', async () => {
  const { found, first, second } = await history();
  expect(found).toMatchObject([
    { leaf: second.leaf, nodes: ['alpha', 'beta'], attestation: changeOf('two', object) },
    { leaf: first.leaf, nodes: ['beta', 'alpha'], attestation: changeOf('one', object) },
  ]);
});

test('P4: a missing body is excused only when its block is older than bodies are kept', async () => {
  const { chain, records, found } = await history({ policies: [{ name: 'pods', spec }] });
  const newest = found[0] as AdmittedRecord;
  const { timeMs, params } = chain.app.info();
  const now = vi.spyOn(Date, 'now').mockReturnValue(timeMs + params.bodyRetentionMs);
  onTestFinished(() => now.mockRestore());
  expect(await records.body(newest)).toBe('unreachable');
  now.mockReturnValue(timeMs + params.bodyRetentionMs + 1);
  expect(await records.body(newest)).toBe('gone');
});

test('P4: nobody is blamed for the missing body of an object that no policy was about', async () => {
  const { chain, records, found } = await history();
  const now = vi.spyOn(Date, 'now').mockReturnValue(chain.app.info().timeMs);
  onTestFinished(() => now.mockRestore());
  expect(await records.body(found[0] as AdmittedRecord)).toBe('gone');
});
