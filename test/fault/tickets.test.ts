import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FaultName } from '../faulty-node/faults.ts';
import { toHex } from '../../src/codec/index.ts';
import { ticketRequest } from '../../src/codec/ticket-request.ts';
import { decodePrivateKeyPem, nativeBackend } from '../../src/crypto/index.ts';
import { orgKey } from '../../src/execution/state-keys.ts';
import { ticketBytes } from '../../src/modules/emergency/tickets.ts';
import { versionHash } from '../../src/ledger/version-hash.ts';
import type { ClusterId, Hash, OrgId } from '../../src/types/brand.ts';
import type { Member, Organisation } from '../../src/types/chain.ts';
import type { SpentTicket, Tickets } from '../../src/modules/emergency/types.ts';
import { CLUSTER_NAME } from '../../tools/playground/paths.ts';
import { Committee, type FaultNode } from './harness/committee.ts';
import { Governing } from './harness/governing.ts';
import type { HookAnswer } from '../../tools/playground/hook-client.ts';
import { ACTOR, configMapReview } from './harness/review.ts';
import { waitFor } from './harness/wait-for.ts';
import { TICKETS_KEY } from '../../src/modules/emergency/state-keys.ts';

const TIMEOUT_MS = 300_000;
const EVENTUALLY_MS = 60_000;
const org = 'alpha' as OrgId;
const orgs = ['alpha', 'gamma'] as OrgId[];

let committee: Committee;
let governing: Governing;
let alpha: FaultNode;
let gamma: FaultNode;
let others: readonly FaultNode[];
let id = 0;

beforeAll(async () => {
  committee = await Committee.found();
  governing = new Governing(committee);
  [alpha, gamma] = [committee.node('alpha'), committee.node('gamma')];
  others = [committee.node('beta'), committee.node('delta')];
  await committee.start({ alpha: { faults: ['crashes-after-ticket'] } });
  await committee.mustChange('first');

  const { members } = await governing.document<Organisation>(orgKey(org));
  const [before] = members as [Member];
  const replaces = versionHash(nativeBackend.sha256, before);
  const match = [{ resources: [{ group: '', resource: 'configmaps' }], namespaces: ['dev'] }];
  await governing.decide([
    { type: 'member-put', org, member: { ...before, roles: ['member', 'emergency'] }, replaces },
    {
      type: 'tickets-put',
      org,
      member: before.name,
      cluster: CLUSTER_NAME as ClusterId,
      match,
      untilMs: Date.now() + 3_600_000,
      count: 3,
    },
  ]);
  id = (await governing.document<readonly Tickets[]>(TICKETS_KEY))[0]?.id ?? 0;
  await committee.agreed();
}, TIMEOUT_MS);

afterAll(async () => {
  governing?.close();
  await committee?.close();
});

/** Two of four nodes die; one node of each hook is left. */
async function loseQuorum(): Promise<void> {
  await Promise.all(others.map((node) => node.kill()));
  for (const { reader } of [alpha, gamma])
    await waitFor(
      'a lost quorum',
      async () => ((await reader.status()).quorumReachable ? undefined : true),
      EVENTUALLY_MS,
    );
}

async function regainQuorum(): Promise<void> {
  await Promise.all(others.map((node) => node.start()));
  await Promise.all(committee.nodes.map((node) => node.ready()));
}

/** Returns when its hook answers. There is no quorum. */
async function restartAlpha(...faults: readonly FaultName[]): Promise<void> {
  await alpha.start({ faults });
  const code = async (): Promise<string> => (await alpha.ask(configMapReview('early', randomUUID()))).code;
  await expect.poll(code, { timeout: EVENTUALLY_MS }).toBe('NO_QUORUM');
}

/** The member makes the ticket ready, and then changes something, at these nodes. */
async function change(number: number, name: string, nodes = [alpha, gamma]): Promise<readonly HookAnswer[]> {
  const { layout, genesisHash } = committee.founded;
  const signer = decodePrivateKeyPem(readFileSync(layout.org(org).memberKey(ACTOR), 'utf8'), null);
  const use = { id, number, orgs, timeMs: Date.now() };
  const signature = toHex(signer.sign(ticketBytes(genesisHash as Hash, use)));
  const uid = randomUUID();
  const ready = configMapReview(ticketRequest({ ...use, signature }), uid).replace('"dryRun":false', '"dryRun":true');
  await Promise.all(nodes.map((node) => node.ask(ready)));
  return Promise.all(nodes.map((node) => node.ask(configMapReview(name, uid))));
}

/** What the log says about a ticket, when nothing more comes. */
async function recorded(number: number, count: number): Promise<readonly SpentTicket[]> {
  const read = async (): Promise<readonly SpentTicket[]> =>
    (await governing.document<readonly Tickets[]>(TICKETS_KEY)).flatMap(({ spent }) =>
      spent.filter(({ ticket }) => ticket === number),
    );
  await waitFor('the records', async () => ((await read()).length >= count ? true : undefined), EVENTUALLY_MS);
  await sleep(3_000);
  return read();
}

describe('P8: a ticket', () => {
  it(
    'that a node used just before it was killed stays used, and is in the log once',
    async () => {
      await loseQuorum();
      const [killed, allowed] = await change(1, 'repair');
      expect([killed?.code, allowed?.isAllowed]).toEqual(['NO_ANSWER', true]);
      await alpha.run.exited;
      await restartAlpha();
      for (const answer of await change(1, 'again')) expect(answer.code).toBe('NO_QUORUM');
      await regainQuorum();
      const uses = await recorded(1, 2);
      expect(uses.map((use) => use.org).toSorted()).toEqual(orgs);
      expect(new Set(uses.map(({ pair }) => pair)).size).toBe(1);
    },
    TIMEOUT_MS,
  );

  it(
    'admits one change although one node lies, and that node leaves evidence in the log',
    async () => {
      await loseQuorum();
      expect((await change(3, 'mended')).map(({ isAllowed }) => isAllowed)).toEqual([true, true]);
      await alpha.kill();
      await restartAlpha('forgets-used-tickets');
      expect((await change(3, 'stolen')).map(({ isAllowed }) => isAllowed)).toEqual([true, false]);
      // With the correct program it submits both uses.
      await alpha.kill();
      await restartAlpha();
      await regainQuorum();
      const uses = await recorded(3, 3);
      expect(uses.map((use) => use.org).toSorted()).toEqual(['alpha', 'alpha', 'gamma']);
    },
    TIMEOUT_MS,
  );
});
