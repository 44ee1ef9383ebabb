import { cometIdOf, loadCometNodeKey } from '../../config/comet-identity.ts';
import { hostAndPort, type NodeConfig } from '../../config/config.ts';
import type { NodeIdentity } from '../../config/identity.ts';
import { canonicalText } from '../../codec/index.ts';
import type { CometNode, EngineReadyPayload } from '../../modules/engine/types.ts';
import type { Application } from '../../ports/application.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { Validator } from '../../types/chain.ts';
import type { Json } from '../../types/json.ts';
import type { SubmitOutcome } from '../pool/submitter.ts';
import type { PolledDuty } from './poller.ts';

const retryMs = 5_000;

interface Deps {
  readonly config: Pick<NodeConfig, 'engine' | 'dataDir'>;
  readonly identity: Pick<NodeIdentity, 'vote' | 'voteSeed' | 'peer'>;
  readonly app: Pick<Application, 'info'> & Pick<LedgerReader, 'cometNodes'>;
  /** This node's entry on the chain, as a validator or as a future one. */
  readonly registered: () => Validator | undefined;
  readonly isCatchingUp: () => boolean;
  readonly publish: (report: Pick<EngineReadyPayload, 'height' | 'voteKey' | 'cometbft'>) => Promise<SubmitOutcome>;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

/** Keeps the chain's record of whether and where this node can run CometBFT equal to its configuration. */
export class EngineReport implements PolledDuty {
  readonly #deps: Deps;
  #nodeId: string | undefined;
  #notBeforeMs = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  async check(): Promise<void> {
    const { app, identity, registered, isCatchingUp, publish, now, warn } = this.#deps;
    const { height } = app.info();
    if (now() < this.#notBeforeMs || isCatchingUp()) return;
    const self = registered();
    if (self?.voteKey !== identity.vote.publicKey) return;
    const cometbft = this.#configured(self);
    const reported = app.cometNodes().get(self.id) ?? null;
    if (canonicalText(cometbft as Json) === canonicalText(reported as Json)) return;
    const outcome = await publish({ height, voteKey: self.voteKey, cometbft });
    this.#notBeforeMs = now() + retryMs;
    if (outcome.kind === 'rejected' && outcome.code !== 'LEDGER_RULES')
      warn("could not record this node's CometBFT settings on the chain yet", { reason: outcome.message });
  }

  #configured({ peerAddress }: Validator): CometNode | null {
    const { config, identity } = this.#deps;
    const settings = config.engine;
    if (settings === undefined) return null;
    const nodeId = (this.#nodeId ??= cometIdOf(loadCometNodeKey(config.dataDir, identity.peer)));
    const { listen, sentries, address = peerAddress.replace(/\d+$/, String(hostAndPort(listen).port)) } = settings;
    return {
      nodeId,
      addresses: sentries.length > 0 ? sentries : [`${nodeId}@${address}`],
      voteKeyIn: identity.voteSeed === null ? 'signer' : 'node',
    };
  }
}
