import { readFileSync } from 'node:fs';
import { randomUUID } from 'node:crypto';
import { join, resolve } from 'node:path';
import { attest, decodeReview, deriveClusterKeys } from '../../../src/change/index.ts';
import { changeDigests } from '../../../src/codec/change-digest.ts';
import { decodePrivateKeyPem, nativeBackend } from '../../../src/crypto/index.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { signTransaction } from '../../../src/ledger/transaction.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { ClusterId, Hash, ValidatorId } from '../../../src/types/brand.ts';
import type { EngineName } from '../../../src/types/chain.ts';
import type { ChangeAttestation } from '../../../src/types/change.ts';
import { configureCometBft, moveTo, untilAllSign } from '../../fault/harness/cometbft.ts';
import { Committee } from '../../fault/harness/committee.ts';
import { Governing } from '../../fault/harness/governing.ts';
import { configMapReview } from '../../fault/harness/review.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { childrenOf } from '../../../tools/control-plane/process.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import { DelayProxies } from './delay-proxy.ts';
import { NODES, TRANSACTION_BYTES, type Network, type Transaction } from './network.ts';
import { Poster } from './post.ts';

const { sha256, hmacSha256 } = nativeBackend;
/** A node takes mutations only from its own webhook. Here they come ready-made, as the peer's do; the way through the webhook is what `admission` measures. */
const faults = ['accepts-mutations'] as const;
/** Below the minute that a mutation may live. */
const LIFE_MS = 55_000;

/**
 * Four chain-nodes with TLS, fsync, indexes and state tree, in the profile in which one attestation decides. A transaction is what a node makes of
 * the review of a new ConfigMap, signed with that node's key and submitted to it over its API.
 */
export class ChainNetwork implements Network {
  readonly name: string;
  readonly #committee: Committee;
  readonly #proxies: DelayProxies;
  readonly #template: ChangeAttestation;
  readonly #signers: readonly Signer[];
  readonly #posters: readonly Poster[];
  readonly #running: number[];
  #made = 0;

  /** `profileDir`: each node writes a CPU profile there when it is stopped. */
  static async start(engine: EngineName, delayMs: number, profileDir?: string): Promise<ChainNetwork> {
    if (profileDir !== undefined) process.env['NODE_OPTIONS'] = `--cpu-prof --cpu-prof-dir=${resolve(profileDir)}`;
    const proxies = await DelayProxies.start(2 * NODES, delayMs);
    const committee = await Committee.found(NODES, {
      profile: 'single',
      ...(delayMs === 0 ? {} : { dialledPorts: proxies.ports.slice(0, NODES) }),
    });
    const enginePorts = engine === 'cometbft' ? await addCometbft(committee, proxies.ports.slice(NODES)) : [];
    proxies.connect([...committee.founded.members.map(({ ports }) => ports.peer), ...enginePorts]);
    await committee.start(Object.fromEntries(committee.nodes.map(({ org }) => [org, { faults }])));
    if (engine === 'cometbft') await moveToCometbft(committee);
    return new ChainNetwork(engine, committee, proxies);
  }

  private constructor(engine: EngineName, committee: Committee, proxies: DelayProxies) {
    this.name = engine === 'cometbft' ? 'kubectl-chain on CometBFT' : 'kubectl-chain';
    this.#committee = committee;
    this.#proxies = proxies;
    const { members, layout, apiCa } = committee.founded;
    this.#running = members.map((_, i) => i);
    this.#posters = members.map(({ org, ports }) => new Poster(ports.api, 'application/json', apiCa(org)));
    this.#signers = members.map(({ org }) =>
      decodePrivateKeyPem(readFileSync(`${layout.org(org).nodeDir}/keys/tx.pem`, 'utf8'), null),
    );
    const first = layout.org(members[0]?.org ?? '');
    const key = readFileSync(join(first.dataDir, 'cluster-keys', `${CLUSTER_NAME}.key`));
    const review = new TextEncoder().encode(configMapReview('name', randomUUID()));
    this.#template = attest(decodeReview(review), {
      cluster: CLUSTER_NAME as ClusterId,
      keys: deriveClusterKeys(key, sha256, hmacSha256),
      sha256,
      hmacSha256,
      appVersion: APP_VERSION_NEWEST,
    }).attestation;
  }

  /** With the CometBFT of each node. */
  pids = (): readonly number[] =>
    this.#running
      .map((i) => this.#committee.nodes[i]?.run.pid ?? 0)
      .flatMap((pid) => [pid, ...childrenOf(pid).map((child) => child.pid)]);

  prepare(count: number): readonly Transaction[] {
    return Array.from({ length: count }, (_, i) => {
      const node = this.#running[i % this.#running.length] ?? 0;
      return { node, bytes: this.#mutation(node) };
    });
  }

  async submit({ node, bytes }: Transaction): ReturnType<Network['submit']> {
    const { status, text } = (await this.#posters[node]?.post('/v1/transactions', bytes)) ?? { status: 0, text: '' };
    return status === 200 && text.includes('"ADMITTED"') ? 'committed' : { refusal: `${status} ${text}` };
  }

  async killOne(): Promise<void> {
    const last = this.#running.pop();
    if (last !== undefined) await this.#committee.nodes[last]?.kill();
  }

  async close(): Promise<void> {
    for (const poster of this.#posters) poster.close();
    // A killed process writes no profile.
    if (process.env['NODE_OPTIONS'] !== undefined)
      await Promise.all(this.#running.map(async (i) => this.#committee.nodes[i]?.stop()));
    await this.#committee.close();
    this.#proxies.close();
  }

  /** Of an object of its own each; about twice as long as the peer's transactions. */
  #mutation(node: number): Uint8Array {
    this.#made += 1;
    const commitment = sha256(new TextEncoder().encode(`${this.#made}`));
    const hash = Buffer.from(commitment).toString('hex') as Hash;
    const attributes = { ...this.#template.attributes, name: `bench-${this.#made}`, uid: randomUUID() };
    const both = { diff: hash, strict: hash };
    const attestation: ChangeAttestation = {
      ...this.#template,
      attributes,
      commitment: both,
      digest: changeDigests(sha256, attributes, both),
      bodyHash: hash,
      admissionUid: randomUUID(),
    };
    const line = signTransaction(
      {
        v: 1,
        alg: 'ed25519',
        kind: 'mutation',
        chain: this.#committee.founded.genesisHash as Hash,
        notAfterMs: Date.now() + LIFE_MS,
        node: this.#committee.founded.members[node]?.org as string as ValidatorId,
        attestation,
      },
      this.#signers[node] as Signer,
      sha256,
    );
    if (line.length < TRANSACTION_BYTES) throw new Error(`a transaction of only ${line.length} bytes`);
    return line;
  }
}

/** Returns the ports of CometBFT. If there are `dialledPorts`, the others dial those. */
async function addCometbft({ nodes }: Committee, dialledPorts: readonly number[]): Promise<readonly number[]> {
  const ports = await freePorts(nodes.length);
  for (const [i, node] of nodes.entries())
    await configureCometBft(node, {
      listen: `127.0.0.1:${ports[i]}`,
      address: `127.0.0.1:${dialledPorts[i] ?? ports[i]}`,
    });
  return ports;
}

async function moveToCometbft(committee: Committee): Promise<void> {
  const governing = new Governing(committee);
  await moveTo('cometbft', committee, governing).finally(() => governing.close());
  await untilAllSign(committee, 'moved');
}
