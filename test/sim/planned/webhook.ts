import { setTimeout as sleep } from 'node:timers/promises';
import type { AttestedChange } from '../../../src/change/index.ts';
import type { NodeCore } from '../../../src/node/core.ts';
import { hookLedgers } from '../../../src/node/hook-ledgers.ts';
import { offChainParts, type OffChain } from '../../../src/node/off-chain.ts';
import { servePeer } from '../../../src/node/peer-requests.ts';
import { MEMBERS_BODY_METHOD } from '../../../src/node/readers/body-readers.ts';
import type { AdmissionLedger, AdmissionOutcome } from '../../../src/ports/admission-ledger.ts';
import type { ExecutedBlock } from '../../../src/ports/application.ts';
import { COPIES_METHOD } from '../../../src/replica/copies/messages.ts';
import type { ConsensusHost } from '../../../src/replica/host.ts';
import type { SubmitOutcome } from '../../../src/replica/pool/submitter.ts';
import { OwnTransactions } from '../../../src/replica/signing/own-transactions.ts';
import { checkRules } from '../../../src/state-machine/application.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import { SpooledObjects } from '../../../webhook/ledger/spooled-objects.ts';
import { cluster, orgOf, validatorOf } from '../world/genesis.ts';
import { quietLogger } from '../world/quiet.ts';
import type { World } from '../world/world.ts';

const DEADLINE_MS = 8_000;
/** As in src/node/hook-service.ts. */
export const UNREADY_SEEN_MS = 1_200;
const BODY_METHODS = ['body', MEMBERS_BODY_METHOD, COPIES_METHOD];

/** The gate of one replica without its HTTP server: the real ledger of the webhook, and the real bodies. It starts and stops as in src/node/node.ts. */
export class SimWebhook {
  readonly #host: ConsensusHost;
  readonly #offChain: OffChain;
  readonly #ledger: AdmissionLedger;
  readonly #inProgress = new Set<Promise<unknown>>();
  isOpen = false;

  constructor({ keys, genesis }: World, id: ValidatorId, host: ConsensusHost) {
    const { app, submitter } = host;
    const [chain, log] = [genesis.hash, quietLogger];
    const self = { ...validatorOf(keys, id), org: orgOf(0) };
    const key = { of: () => keys.signer(`${id} tx`) } as unknown as NodeCore['identity']['tx'];
    const own = new OwnTransactions({ chain, self: id, key, app, submitter, checkRules, log });
    const core = { config: { dataDir: '/sim' }, self, host, own, log, warn: () => undefined, now: () => Date.now() };
    this.#host = host;
    this.#offChain = offChainParts(core as unknown as NodeCore);
    this.#ledger = hookLedgers({
      ...core,
      ...this.#offChain,
      chain,
      cluster,
      tickets: { isReady: () => false, spend: () => undefined, unused: () => [] } as never,
      spooled: new SpooledObjects(),
      reserve: { reason: () => null },
      refusedAgain: () => undefined,
    }).ledger;
  }

  get holdsRecords(): boolean {
    return this.#inProgress.size > 0 || this.#offChain.copies.isAhead;
  }

  start(): void {
    this.#offChain.copies.start();
    this.isOpen = true;
    this.#offChain.bodies.consider(this.#host.app.liveProposals().map(({ id }) => id));
  }

  async stop(): Promise<void> {
    await sleep(UNREADY_SEEN_MS);
    this.isOpen = false;
    await Promise.all(this.#inProgress);
    this.#offChain.bodies.stop();
    await this.#offChain.copies.stop();
  }

  decide({ attestation, body }: Pick<AttestedChange, 'attestation' | 'body'>): Promise<AdmissionOutcome> {
    return this.#answer(this.#ledger.decide(attestation, body, Date.now() + DEADLINE_MS));
  }

  /** For the transaction of a member. Like the plugin, it first waits at the read barrier. */
  submit(tx: Uint8Array): Promise<SubmitOutcome> {
    const submit = () => this.#host.submitter.submit(tx, Date.now() + DEADLINE_MS, 'inclusion');
    return this.#answer(this.#host.readBarrier(DEADLINE_MS).then(submit));
  }

  onCommitted({ proposals }: ExecutedBlock): void {
    if (proposals.length > 0) this.#offChain.bodies.consider(proposals);
  }

  /** Undefined if the request is not about bodies. */
  serve(from: ValidatorId, method: string, request: Uint8Array): Promise<Uint8Array> | undefined {
    const responders = { offChain: this.#offChain } as Parameters<typeof servePeer>[0];
    return BODY_METHODS.includes(method) ? servePeer(responders, from, method, request) : undefined;
  }

  #answer<T>(answer: Promise<T>): Promise<T> {
    this.#inProgress.add(answer);
    return answer.finally(() => this.#inProgress.delete(answer));
  }
}
