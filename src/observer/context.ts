import type { ClusterOperators, Exclusion, ExclusionSettings } from '../change/index.ts';
import type { ClusterSettings } from '../config/config.ts';
import type { Policy } from '../governance/policy.ts';
import type { KubeHttp } from '../kube/kube-http.ts';
import type { NodeDatabase } from '../db/index.ts';
import type { OrgId } from '../types/brand.ts';
import type { GovernedIn } from './governed-resources.ts';
import type { ClusterFindings } from './log/cluster-findings.ts';
import type { Turns } from './turns.ts';
import type { GovernedWatches } from './watch/governed-watches.ts';

/** What all detectors of one cluster share. */
export interface DetectorContext {
  readonly org: OrgId;
  readonly settings: Pick<ClusterSettings, 'auditLog' | 'canary' | 'loginProxies' | 'podsRewritten'>;
  readonly http: KubeHttp;
  /** A function, because the watches are made after the detector that receives their objects. */
  readonly watches: () => Pick<
    GovernedWatches,
    'coverage' | 'isPlanned' | 'closest' | 'allOf' | 'kindOf' | 'resourceOf'
  >;
  /** What this node stores about the cluster. */
  readonly local: NodeDatabase['local'];
  readonly findings: ClusterFindings;
  readonly turns: Turns;
  /** Policies in force. */
  readonly policies: () => readonly Policy[];
  readonly governedIn: GovernedIn;
  readonly exclusions: {
    readonly settings: ExclusionSettings;
    /** The built-in ones, with those of the settings. */
    readonly list: readonly Exclusion[];
    /** Those that the committee voted. */
    readonly operators: () => ClusterOperators;
  };
  /** Milliseconds of a clock that never jumps. */
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}
