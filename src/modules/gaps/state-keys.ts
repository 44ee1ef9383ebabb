import type { StateKey } from '../../types/brand.ts';
import type { DataLoss, LoggedTimeline, LossClaim } from './types.ts';

export const timelineKey = (cluster: string, org: string) => `canaries/${cluster}/${org}` as StateKey<LoggedTimeline>;
export const lossClaimKey = (node: string) => `loss-claim/${node}` as StateKey<LossClaim>;
export const LOSSES_KEY = 'losses' as StateKey<readonly DataLoss[]>;
