import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { proposalKey } from '../../src/modules/proposals/state-keys.ts';
import type { Proposal } from '../../src/modules/proposals/types.ts';
import { Committee } from './harness/committee.ts';
import { Governing, readerFromGenesis } from './harness/governing.ts';
import type { LinkProxy } from './harness/link-proxy.ts';

const LAG_MS = 700;
const CURRENT = ['alpha', 'beta', 'gamma'];

let committee: Committee;
let links: LinkProxy;
let governing: Governing;

beforeAll(async () => {
  committee = await Committee.found(4, { isLinked: true, plan: { receipts: true } });
  await committee.freePorts();
  links = committee.links();
  await links.start();
  await committee.start();
  governing = new Governing(committee);
});

afterEach(() => links.heal());

afterAll(async () => {
  governing?.close();
  await committee?.close();
  await links?.stop();
});

function lag(): void {
  for (const org of CURRENT) links.slow(org, 'delta', LAG_MS);
}

/** The answers of both webhooks, one of them from this node. */
async function codesAt(org: string, name: string): Promise<readonly string[]> {
  const { answers } = await committee.change(name, [org]);
  return answers.map(({ isAllowed, code }) => (isAllowed ? 'allowed' : code));
}

const both = (code: unknown): readonly unknown[] => [code, code];

async function refusedElsewhere(name: string): Promise<number> {
  const { answers } = await committee.change(name, CURRENT);
  return Number(/proposal\/(\d+)/.exec(answers[0]?.message ?? '')?.[1]);
}

describe('a node that hears everything late', () => {
  test('enforces a policy that has just been executed', async () => {
    const match = [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['dev'] }];
    const spec = { clusters: ['*'], match, require: { approvals: 2, excludeAuthor: 'none' } };
    lag();
    await governing.decide([{ type: 'policy-put', name: 'dev', spec, replaces: null }]);
    expect(await codesAt('delta', 'first')).toEqual(both('GOVERNANCE_VOTES_REQUIRED'));
  });

  test('shows a new proposal to a colleague', async ({ onTestFinished }) => {
    const reader = readerFromGenesis(committee);
    onTestFinished(() => reader.close());
    reader.useEndpoints(reader.endpoints.slice(-1));
    lag();
    const key = proposalKey(await refusedElsewhere('told'));
    await reader.freshness();
    expect((await reader.state([key])).values.get(key)).toBeDefined();
  });

  test('repeats a refusal that other nodes have just given', async () => {
    lag();
    await refusedElsewhere('repeated');
    expect(await codesAt('delta', 'repeated')).toEqual(
      both(expect.stringMatching(/^GOVERNANCE_(BODIES|VOTES)_MISSING$/)),
    );
  });

  test('admits a change right after the deciding vote', async () => {
    const proposal = await refusedElsewhere('voted');
    const read = (): Promise<Proposal> => governing.document(proposalKey(proposal));
    await expect.poll(read, { timeout: 30_000 }).not.toMatchObject({ deadlineVotingMs: null });
    const { termsHash } = await read();
    const ballot = { kind: 'ballot', proposal, sequence: 1, choice: 'approve', reason: '', termsHash } as const;
    await governing.act('beta', ballot);
    lag();
    await governing.act('gamma', ballot);
    expect(await codesAt('delta', 'voted')).toEqual(both('allowed'));
  });
});
