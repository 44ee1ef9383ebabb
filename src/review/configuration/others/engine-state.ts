import type { ChainReader } from '../../../client/reader.ts';
import type { ReadDocuments } from '../../../execution/documents.ts';
import { KEY } from '../../../execution/state-keys.ts';
import { readinessFor } from '../../../modules/engine/move.ts';
import { cometNodeOf, enginePeriods } from '../../../modules/engine/periods.ts';
import type { CometNode } from '../../../modules/engine/types.ts';
import type { EngineName } from '../../../types/chain.ts';
import { evaluateOnState } from '../../chain/state-documents.ts';

/** For scripts: fields may be added, never removed. */
export interface EngineJson {
  /** The engine of the next block. */
  readonly name: EngineName;
  readonly fromHeight: number;
  /** Oldest first. */
  readonly periods: readonly { readonly engine: EngineName; readonly fromHeight: number }[];
  /** Validators that are ready for CometBFT. */
  readonly ready: readonly string[];
  readonly notReady: readonly { readonly org: string; readonly reason: string }[];
  readonly validators: readonly ValidatorReadiness[];
}

export interface ValidatorReadiness {
  readonly org: string;
  /** What its node says; null if it has reported nothing. */
  readonly report: CometNode | null;
  /** Why it is not ready for each engine; null if it is. */
  readonly obstacles: Readonly<Record<EngineName, string | null>>;
}

export const nextHeight = (docs: ReadDocuments): number => (docs.get(KEY.meta)?.height ?? 0) + 1;

/** Proven, and judged by the rules with which the chain judges a move. */
export const readEngine = (reader: Pick<ChainReader, 'state'>): Promise<EngineJson> =>
  evaluateOnState(reader, engineJson);

export function engineJson(docs: ReadDocuments): EngineJson {
  const periods = enginePeriods(docs).map(({ engine, fromHeight }) => ({ engine, fromHeight }));
  const { engine: name = 'embedded', fromHeight = 1 } = periods.at(-1) ?? {};
  // The replicas of a company are shown as one node.
  const readinessOf = (engine: EngineName) =>
    readinessFor(docs, engine, nextHeight(docs)).filter(
      ({ org }, i, all) => all.findIndex((one) => one.org === org) === i,
    );
  const [embedded, cometbft] = [readinessOf('embedded'), readinessOf('cometbft')];
  return {
    name,
    fromHeight,
    periods,
    ready: cometbft.flatMap(({ org, obstacle }) => (obstacle === null ? [org] : [])),
    notReady: cometbft.flatMap(({ org, obstacle }) => (obstacle === null ? [] : [{ org, reason: obstacle }])),
    validators: cometbft.map(({ org, obstacle }, i) => ({
      org,
      report: cometNodeOf(docs, org) ?? null,
      obstacles: { embedded: embedded[i]?.obstacle ?? null, cometbft: obstacle },
    })),
  };
}

/** Only on a chain that has moved: `status` reports a stopped node anyway. */
export function engineWarnings({ name, periods, validators }: EngineJson): readonly string[] {
  if (periods.length === 1) return [];
  return validators.flatMap(({ org, obstacles }) =>
    obstacles[name] === null ? [] : [`${org} is not ready for the engine ${name}: it ${obstacles[name]}`],
  );
}
