import { randomBytes } from 'node:crypto';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { memoryLastSeen } from '../../../src/client/last-seen.ts';
import { ChainReader } from '../../../src/client/reader.ts';
import { httpsTransport } from '../../../src/client/transport.ts';
import { parseJson } from '../../../src/codec/index.ts';
import { decodePrivateKeyPem, nativeBackend } from '../../../src/crypto/index.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { configProposal } from '../../../src/modules/proposals/config-proposal.ts';
import { KEY } from '../../../src/execution/state-keys.ts';
import { proposalKey } from '../../../src/modules/proposals/state-keys.ts';
import { signTransaction } from '../../../src/ledger/index.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import type { Hash, OrgId } from '../../../src/types/brand.ts';
import type { Validator } from '../../../src/types/chain.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import type { Payload, TxResult } from '../../../src/types/transaction.ts';
import { makeKeys } from '../../../tools/playground/founding.ts';
import { organisations } from '../../../tools/playground/organisations.ts';
import { PortReservation } from '../../../tools/playground/ports.ts';
import { FaultNode, type Committee } from './committee.ts';
import { founderOf, nodeConfig, PORTS_PER_NODE, type Member } from './founding.ts';
import { readCredential } from './node-reader.ts';
import type { Unusual } from './node-run.ts';
import { waitFor } from './wait-for.ts';

/** Generous: a joiner may fetch a state and restart first. */
const HANDED_OVER_TIMEOUT_MS = 180_000;

type Unsigned = Payload extends infer P
  ? P extends Payload
    ? Omit<P, 'v' | 'alg' | 'chain' | 'notAfterMs' | 'org' | 'member'>
    : never
  : never;

/** A reader that knows only the genesis and asks all nodes. */
export function readerFromGenesis({ founded, nodes }: Committee, timeoutMs = 5_000): ChainReader {
  return new ChainReader({
    genesisHash: founded.genesisHash as Hash,
    endpoints: nodes.map(({ member }) => `https://127.0.0.1:${member.ports.api}`),
    transport: httpsTransport({
      caBundle: nodes.map(({ org }) => founded.apiCa(org)).join('\n'),
      credential: readCredential(founded),
      timeoutMs,
    }),
    lastSeen: memoryLastSeen(),
    nowMs: () => Date.now(),
    maxAgeMs: 60_000,
  });
}

/** Creates keys for an additional organisation. It is not in the genesis and answers no hook; its node may join, as number `count`. */
export async function prepareJoiner(committee: Committee, count = committee.nodes.length + 1): Promise<FaultNode> {
  const { name, person } = organisations(count).at(-1) ?? { name: '', person: '' };
  const ports = new PortReservation();
  const [peer = 0, api = 0, webhook = 0] = await ports.take(PORTS_PER_NODE);
  await ports.releaseAll();
  const { layout } = committee.founded;
  const member: Member = { org: name, hook: '', ports: { peer, api, webhook } };
  await makeKeys(layout, founderOf(member, person));
  const files = layout.org(name);
  copyFileSync(layout.org(committee.nodes[0]?.org ?? '').genesis, files.genesis);
  const { webhook: _webhook, cluster: _cluster, ...config } = nodeConfig(layout, member, '');
  writeFileSync(files.config, stringify({ ...config, joining: true }));
  return new FaultNode(committee.founded, member);
}

/** Decisions of a committee's members, with their real keys over the API. */
export class Governing {
  readonly #committee: Committee;
  readonly reader: ChainReader;

  /** `timeoutMs`: of each request. */
  constructor(committee: Committee, timeoutMs?: number) {
    this.#committee = committee;
    this.reader = readerFromGenesis(committee, timeoutMs);
  }

  close(): void {
    this.reader.close();
  }

  /** The member of an organisation signs and submits this. */
  async act(org: string, content: Unsigned): Promise<TxResult> {
    const { founded, nodes } = this.#committee;
    const person = organisations(nodes.length + 1).find(({ name }) => name === org)?.person ?? '';
    const signer = decodePrivateKeyPem(readFileSync(founded.layout.org(org).memberKey(person), 'utf8'), null);
    const head = { v: 1, alg: 'ed25519', chain: founded.genesisHash, notAfterMs: Date.now() + 60_000 };
    const payload = { ...head, org, member: person, ...content } as unknown as Payload;
    const tx = signTransaction(payload, signer, nativeBackend.sha256);
    // While an engine starts, the block may take longer than one request. A node answers the same bytes with their one result.
    const result = async (): Promise<TxResult | undefined> => {
      try {
        return (await this.reader.submit(tx)).result;
      } catch (error) {
        if (isChainError(error, 'CLIENT_OUTCOME_UNKNOWN')) return undefined;
        throw error;
      }
    };
    return waitFor('the transaction is in a block', result, 50_000);
  }

  propose(config: readonly ConfigChange[]): Promise<TxResult> {
    return this.act(this.#committee.nodes[0]?.org ?? '', configProposal(config, randomBytes(8).toString('hex')));
  }

  /** A document of the state, with its proof verified. */
  async document<T>(key: string): Promise<T> {
    const { values } = await this.reader.state([key]);
    return parseJson(values.get(key) ?? new Uint8Array()) as unknown as T;
  }

  /** Proposes the changes, approves them with a majority, and returns when they are executed. */
  async decide(config: readonly ConfigChange[]): Promise<void> {
    const { proposal, decision, code } = await this.propose(config);
    if (proposal === null) throw new Error(`${decision} ${code}`);
    const { termsHash } = await this.document<Proposal>(proposalKey(proposal));
    const ballot = { kind: 'ballot', proposal, sequence: 1, choice: 'approve', reason: '', termsHash } as Unsigned;
    // Nobody votes on their own removal, and two of three are a majority.
    const leaving = config.flatMap((change) => (change.type === 'validator-remove' ? [change.org as string] : []));
    const orgs = await this.document<readonly string[]>(KEY.orgs);
    const nodes = this.#committee.nodes.filter(({ org }) => orgs.includes(org) && !leaving.includes(org));
    // The further ballots of a large committee share their blocks. Their answers may overtake each other, which a reader refuses: the state decides.
    await Promise.allSettled(nodes.slice(3, (nodes.length >> 1) + 1).map(({ org }) => this.act(org, ballot)));
    for (const { org } of nodes.slice(0, nodes.length === 3 ? 2 : 3)) await this.act(org, ballot);
    await waitFor('the decision is executed', async () =>
      (await this.document<Proposal>(proposalKey(proposal))).state === 'EXECUTED' ? true : undefined,
    );
  }

  /** Returns when the joiner is a validator and both quorums have signed; `n` is the number of the new set. */
  async join(joiner: FaultNode, n: number, unusual: Unusual = {}): Promise<void> {
    const descriptor = readFileSync(joiner.files.descriptor, 'utf8').trimEnd();
    await this.decide([{ type: 'validator-join', descriptor, replaces: null }]);
    await joiner.start(unusual);
    await joiner.answering();
    await this.#handedOver(n);
  }

  /** Returns when the organisation is not a validator any more and both quorums have signed. */
  async remove(org: string, n: number, before: readonly ConfigChange[] = []): Promise<void> {
    const validators = await this.document<readonly Validator[]>(KEY.validators);
    const leaving = validators.find((validator) => validator.org === org) as Validator;
    const replaces = versionHash(nativeBackend.sha256, leaving);
    await this.decide([...before, { type: 'validator-remove', org: org as OrgId, replaces }]);
    await this.#handedOver(n);
  }

  async #handedOver(n: number): Promise<void> {
    await waitFor(
      `set ${n} is in force, and both quorums have signed`,
      async () => {
        const newest = (await this.reader.validatorSets()).at(-1);
        return newest?.n === n && newest.isHandedOver ? true : undefined;
      },
      HANDED_OVER_TIMEOUT_MS,
    );
  }
}
