import { execFileSync } from 'node:child_process';
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { canonicalJson } from '../../../../src/codec/index.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { faultyMax, quorumOf } from '../../../../src/math/quorum.ts';
import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import * as limits from '../../../../src/schema/limits.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { verifier } from '../../../vectors/go/verifier.ts';
import { alone, CLUSTER, genesisOf, sha256, signerOf, type TestChain } from '../../state-machine/test-chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { attested, newChain, updateRequest } from '../../cmd/chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin } from '../../cmd/fake-terminal.ts';
import { onCometBft, report } from '../engine/moves.ts';
import { descriptorOf, ids, largest, of, rotation, settled } from './set-changes.ts';

cleanUp();
const { CA_BUNDLE_MAX, EMBEDDED_VALIDATORS_MAX, LABEL_MAX, NAME_MAX, REASON_MAX, VALIDATORS_MAX } = limits;
const ENDPOINT = 'https://a.example';
const longName = (i: number): string => `org-${i}-`.padEnd(LABEL_MAX, 'x');
const names = ['alpha', ...Array.from({ length: VALIDATORS_MAX - 1 }, (_, i) => longName(i))];

/** The ballots of more than two thirds are in one block. */
function passed(chain: TestChain, change: ConfigChange): string {
  const proposed = chain.configure('alpha', [change]);
  if (proposed !== 'DONE OK') return proposed;
  const id = chain.app.liveProposals().at(-1)?.id ?? 0;
  const voters = ids(chain).slice(-quorumOf(ids(chain).length) - 1);
  chain.block(...voters.map((org) => chain.sign(chain.ballot(org, id))));
  return chain.state(id);
}

const joining = (name: string): ConfigChange => ({
  type: 'validator-join',
  descriptor: descriptorOf(largest(name), { apiCa: 'A'.repeat(CA_BUNDLE_MAX) }),
  replaces: null,
});

function grow(chain: TestChain, joiners: readonly string[]): void {
  for (const name of joiners) expect(passed(chain, joining(name))).toBe('EXECUTED');
  report(chain, joiners);
  for (const name of joiners) {
    const { height, appHash } = chain.blocks.at(-1)!.block.header;
    expect(chain.verdict({ kind: 'validator-join', node: name as ValidatorId, height, appHash })).toBe('DONE OK');
    settled(chain);
  }
}

test(
  'P3: a chain grows to 64 with the longest names and addresses, and two verifiers accept its export',
  { timeout: 600_000 },
  async () => {
    const founders = names.slice(0, EMBEDDED_VALIDATORS_MAX);
    const spec = { clusters: ['*'], match: [{ namespaces: ['prod-*'] }], require: { approvals: 2 } };
    const genesis = genesisOf({ orgs: founders, policies: [{ name: 'production', spec }] });
    const { chain, node } = newChain({
      ...genesis,
      chainName: 'c'.repeat(LABEL_MAX),
      validators: founders.map((name, i) => (i === 0 ? genesis.validators[0]! : largest(name))),
    });
    grow(onCometBft(chain), names.slice(founders.length));
    expect(ids(chain)).toEqual(names);
    expect(passed(chain, joining('more'))).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');

    // The other changes of a set: a new key in the middle, a removal, and a return.
    const moved = names[40]!;
    chain.run(rotation(chain, names[30]!, 'checkpoint'));
    const replaces = versionHash(sha256, of(settled(chain), moved));
    expect(passed(chain, { type: 'validator-remove', org: moved as OrgId, replaces })).toBe('EXECUTED');
    grow(settled(chain), [moved]);

    // Every list of organisations at its longest: all serve the hook, observe, and must approve.
    const all = ids(chain) as OrgId[];
    const before = genesis.clusters[0]!;
    const cluster = { ...before, hooks: [{ name: 'hook', orgs: all }], observers: all };
    expect(passed(chain, { type: 'cluster-put', cluster, replaces: versionHash(sha256, before) })).toBe('EXECUTED');
    const everybody = { ...spec, require: { approvals: all.length, requiredOrgs: all, excludeAuthor: 'none' } };
    expect(passed(chain, { type: 'policy-put', name: 'all', spec: everybody, replaces: null })).toBe('EXECUTED');
    const { change, body } = attested(updateRequest('v1', 'v2', 'ann@alpha'), 7);
    node.bodies.set(change.bodyHash, body);
    const id = chain.review(change).result.proposal ?? 0;
    chain
      .held(id, all)
      .block(...all.map((org) => chain.sign(chain.ballot(org, id, { reason: 'r'.repeat(REASON_MAX) }))));
    const { leaf, result } = chain.review(change, [moved]);
    expect(result.decision).toBe('ADMITTED');

    const world = newWorld();
    world.transport = new FakeTransport().add(ENDPOINT, node);
    world.nowMs = () => chain.nowMs;
    pin(world, chain, [ENDPOINT]);
    const out = join(world.home, 'export');
    const exported = await world.run(
      'export',
      `${leaf}`,
      '--approvals',
      '--out',
      out,
      '--key',
      keyFile(world, 'ann of alpha'),
    );
    expect(exported.code, exported.err).toBe(0);
    const verdicts = async (): Promise<unknown[]> =>
      [
        (await world.run('verify', '--bundle', out, '--offline', '-o=json')).out,
        execFileSync(verifier(), [chain.app.genesisHash, out]).toString(),
      ].map((text) => JSON.parse(text) as unknown);
    const approved = { outcome: 'MATCH', approval: { approvers: all.map((org) => `${org}/ann`) } };
    expect(await verdicts()).toMatchObject([approved, approved]);

    // Without the second change, the old quorum still signs the third one; only the hash of the set shows the gap.
    const file = (n: number): string => join(out, 'record', `handover-${n}.tlog-proof`);
    const handovers = readdirSync(join(out, 'record')).filter((name) => name.startsWith('handover-')).length;
    expect(handovers).toBe(VALIDATORS_MAX - EMBEDDED_VALIDATORS_MAX + 3);
    rmSync(file(2));
    for (let n = 3; n <= handovers; n++) renameSync(file(n), file(n - 1));
    const refused = { outcome: 'TAMPERED', reason: expect.stringContaining('no change of the validators') as string };
    expect(await verdicts()).toMatchObject([refused, refused]);
  },
);

test('21 dishonest organisations of 64 cannot fill a proposal with their ballots', { timeout: 600_000 }, () => {
  const genesis = genesisOf({ orgs: names });
  // JSON needs six bytes for each of these characters.
  const people = Array.from({ length: 16 }, (_, i) => `${i}`.padEnd(NAME_MAX, '\u0001'));
  const reason = '\u0001'.repeat(REASON_MAX);
  const dishonest = names[1]!;
  const members = people.map((name) => ({
    name,
    key: signerOf(`${name} of ${dishonest}`).publicKey,
    roles: ['member' as const],
  }));
  const chain = alone({ ...genesis, orgs: genesis.orgs.with(1, { ...genesis.orgs[1]!, members }) });
  const binding = { cluster: CLUSTER, user: 'new', org: 'alpha' as OrgId, member: null };
  chain.run({
    ...configProposal([{ type: 'binding-put', binding, replaces: null }], 'n'),
    org: 'alpha' as OrgId,
    member: 'ann',
  });
  for (const member of people) expect(chain.vote(dishonest, 1, { member, reason })).toBe('DONE OK');
  const ofOne = canonicalJson(chain.proposal(1).votes).length;
  expect(faultyMax(names.length) * ofOne).toBeLessThan(limits.STATE_VALUE_BYTES_MAX / 2);
});
