import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { versionOf } from '../../../src/review/configuration/comparison.ts';
import { memoryLastSeen } from '../../../src/client/last-seen.ts';
import type { RecordList } from '../../../src/client/log-reader.ts';
import { ChainReader } from '../../../src/client/reader.ts';
import { httpsTransport } from '../../../src/client/transport.ts';
import { parseJson } from '../../../src/codec/index.ts';
import { decodePrivateKeyPem, nativeBackend } from '../../../src/crypto/index.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import { configProposal } from '../../../src/modules/proposals/config-proposal.ts';
import { changeUseKey, proposalKey, LIVE_PROPOSALS_KEY } from '../../../src/modules/proposals/state-keys.ts';
import { KEY, policyKey } from '../../../src/execution/state-keys.ts';
import { signTransaction, type CertifiedHead } from '../../../src/ledger/index.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { Hash, OrgId } from '../../../src/types/brand.ts';
import type { ChainParams } from '../../../src/types/chain.ts';
import type { ChangeState, ChangeUse, Proposal, BallotChoice } from '../../../src/modules/proposals/types.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import type { Payload, TxResult } from '../../../src/types/transaction.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { membersOf } from '../../../tools/playground/state.ts';

const LIFE_MS = 60_000;
const POLL_INTERVAL_MS = 100;
const POLL_INTERVAL_MAX_MS = 500;
const WAIT_MS = 90_000;

/** A proposal with the state of each of its changes. */
export type SeenProposal = Proposal & {
  readonly changes: readonly ({ readonly state: ChangeState } & Partial<Omit<ChangeUse, 'state'>>)[];
};

type Draft<K extends Payload['kind']> = Omit<
  Extract<Payload, { kind: K }>,
  'v' | 'alg' | 'chain' | 'notAfterMs' | 'org' | 'member'
>;

interface Patience {
  /** For each answer of a node. Default: that of the plugin. */
  readonly timeoutMs?: number;
  /** Sends a signed transaction. Default: once. */
  readonly deliver?: <T>(send: () => Promise<T>) => Promise<T>;
}

/**
 * The playground's members, acting through the client library. This does the same as `kubectl chain`, without a process for each step. Every answer
 * is verified from the genesis.
 */
export class Committee {
  readonly reader: ChainReader;
  readonly #chain: Hash;
  readonly #deliver: NonNullable<Patience['deliver']>;
  readonly #members: Map<string, { readonly org: OrgId; readonly signer: Signer }>;
  /** Number of changes of each proposal when it was last seen, so that one request is mostly enough. */
  readonly #changeCounts = new Map<number, number>();

  /** Asks all nodes, or only those with these indexes. */
  constructor(
    { state, layout }: Playground,
    nodes?: readonly number[],
    { timeoutMs = 15_000, deliver = (send) => send() }: Patience = {},
  ) {
    this.#deliver = deliver;
    const asked = [...state.nodes.keys()].filter((i) => nodes === undefined || nodes.includes(i));
    this.#chain = state.genesisHash as Hash;
    this.#members = new Map(
      membersOf(state).map(({ org, person }) => {
        const signer = decodePrivateKeyPem(readFileSync(layout.org(org).memberKey(person), 'utf8'), null);
        return [person, { org: org as OrgId, signer }];
      }),
    );
    this.reader = new ChainReader({
      genesisHash: this.#chain,
      endpoints: asked.map((i) => `https://127.0.0.1:${state.nodes[i]?.ports.api}`),
      transport: httpsTransport({ caBundle: readFileSync(layout.apiCaFile, 'utf8'), timeoutMs }),
      lastSeen: memoryLastSeen(),
      nowMs: () => Date.now(),
      maxAgeMs: 60_000,
    });
  }

  get people(): readonly string[] {
    return [...this.#members.keys()];
  }

  /** Lets somebody sign who was not a founder. */
  addPerson(person: string, org: OrgId, signer: Signer): void {
    this.#members.set(person, { org, signer });
  }

  /** Signs and submits; resolves with the result of the quorum. */
  async submit<K extends Payload['kind']>(person: string, draft: Draft<K>): Promise<TxResult> {
    const member = this.#members.get(person);
    if (member === undefined) throw new Error(`${person} is no member`);
    const head = { v: 1, alg: 'ed25519', chain: this.#chain, notAfterMs: Date.now() + LIFE_MS };
    const payload = { ...head, org: member.org, member: person, ...draft } as unknown as Payload;
    const envelope = signTransaction(payload, member.signer, nativeBackend.sha256);
    return (await this.#deliver(() => this.reader.submit(envelope))).result;
  }

  async proposeConfig(person: string, config: readonly ConfigChange[]): Promise<number> {
    const nonce = randomBytes(16).toString('hex');
    const result = await this.submit<'proposal'>(person, configProposal(config, nonce));
    if (result.proposal === null) throw new Error(`no proposal: ${result.decision} ${result.code}`);
    return result.proposal;
  }

  vote(person: string, { id, termsHash, votes }: Proposal, choice: BallotChoice = 'approve'): Promise<TxResult> {
    const sequence = Math.max(0, ...votes.filter(({ member }) => member === person).map((vote) => vote.sequence)) + 1;
    return this.submit<'ballot'>(person, { kind: 'ballot', proposal: id, sequence, choice, reason: '', termsHash });
  }

  /** Votes of these people, when enough nodes have the proposal's bodies; then waits until it is in `state`. */
  async approve(id: number, people: readonly string[], state: Proposal['state'] = 'APPROVED'): Promise<SeenProposal> {
    const open = await this.until(id, ({ deadlineVotingMs }) => deadlineVotingMs !== null);
    // Together, so that they are decided in one block.
    await Promise.all(
      people.map(async (person) => {
        const { decision, code } = await this.vote(person, open);
        if (decision !== 'DONE') throw new Error(`${person}'s vote on proposal/${id}: ${decision} ${code}`);
      }),
    );
    return this.until(id, (proposal) => proposal.state === state);
  }

  /** The proposal and the uses of its changes, at the same height. */
  async proposal(id: number): Promise<SeenProposal> {
    await this.reader.freshness();
    return this.#proposal(id);
  }

  async #proposal(id: number): Promise<SeenProposal> {
    const length = this.#changeCounts.get(id) ?? 1;
    const keys = Array.from({ length }, (_, index) => changeUseKey(id, index));
    const { proposal, values } = await this.#documentOf(id, keys);
    if (proposal.changeCount !== length) {
      this.#changeCounts.set(id, proposal.changeCount);
      return this.#proposal(id);
    }
    const changes = keys.map((key) => {
      const use = values.get(key);
      return { state: proposal.unused, ...(use === undefined ? {} : (parseJson(use) as unknown as ChangeUse)) };
    });
    return { ...proposal, changes };
  }

  async #documentOf(
    id: number,
    keys: readonly string[],
  ): Promise<{ proposal: Proposal; values: ReadonlyMap<string, Uint8Array | undefined> }> {
    const { values } = await this.reader.state([proposalKey(id), ...keys]);
    const bytes = values.get(proposalKey(id));
    if (bytes === undefined) throw new Error(`there is no proposal/${id}`);
    return { proposal: parseJson(bytes) as unknown as Proposal, values };
  }

  async until(id: number, holds: (proposal: SeenProposal) => boolean, timeoutMs = WAIT_MS): Promise<SeenProposal> {
    const startedMs = performance.now();
    await this.reader.freshness();
    for (;;) {
      const proposal = await this.#proposal(id);
      if (holds(proposal)) return proposal;
      const waitedMs = performance.now() - startedMs;
      if (waitedMs > timeoutMs) {
        const { state, changes, votes, bodyHeldBy, endCode } = proposal;
        const seen = JSON.stringify({
          state,
          endCode,
          bodyHeldBy,
          votes: votes.length,
          changes: changes.map((change) => change.state),
        });
        throw new Error(`proposal/${id} stays ${seen}`);
      }
      // Each answer is proven and verified, so a long wait asks less often.
      await sleep(Math.min(POLL_INTERVAL_MAX_MS, Math.max(POLL_INTERVAL_MS, waitedMs / 4)));
    }
  }

  async liveProposals(): Promise<readonly number[]> {
    await this.reader.freshness();
    const { values } = await this.reader.state([LIVE_PROPOSALS_KEY]);
    const bytes = values.get(LIVE_PROPOSALS_KEY);
    return bytes === undefined ? [] : (parseJson(bytes) as unknown as number[]);
  }

  /** Activates a policy, or another version of it, by the vote of a majority. */
  async enforce(name: string, spec: object): Promise<void> {
    const bytes = (await this.reader.state([policyKey(name)])).values.get(policyKey(name));
    const replaces = bytes === undefined ? null : (parseJson(bytes) as unknown as Policy).digest;
    await this.decide([{ type: 'policy-put', name, spec, replaces }]);
  }

  /** Has the nodes keep the values of ungoverned writes in this namespace too, for auditors. */
  async keepValuesIn(namespace: string): Promise<void> {
    const bytes = (await this.reader.state([KEY.params])).values.get(KEY.params) as Uint8Array;
    const before = parseJson(bytes) as unknown as ChainParams;
    const params = { ...before, valuesKeptIn: [...(before.valuesKeptIn ?? []), namespace] };
    await this.decide([{ type: 'params-put', params, replaces: versionOf(before) }]);
  }

  /** Changes the configuration by the vote of a majority. */
  async decide(config: readonly ConfigChange[]): Promise<void> {
    const [author = '', ...others] = this.people;
    const id = await this.proposeConfig(author, config);
    const needed = Math.floor(this.people.length / 2) + 1;
    await this.approve(id, [author, ...others].slice(0, needed), 'EXECUTED');
  }

  /** @throws Error while the chain has no block. */
  async head(): Promise<CertifiedHead> {
    const head = await this.reader.head();
    if (head === undefined) throw new Error('the chain is empty');
    return head;
  }

  records(query: Readonly<Record<string, string>>): Promise<RecordList> {
    return this.reader.records(query);
  }

  close(): void {
    this.reader.close();
  }
}

/** The id in the refusal that the API server returns. @throws Error if it contains none. */
export function proposalIn(stderr: string): number {
  const id = /proposal\/(\d+)/.exec(stderr)?.[1];
  if (id === undefined) throw new Error(`no proposal is named in: ${stderr}`);
  return Number(id);
}
