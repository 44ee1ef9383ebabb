/** A trial shows that an item of the checklist for production works, by using it. */
import type { Problem } from '../../../../../src/client/problems/problem.ts';
import type { Json } from '../../../../../src/types/json.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../../core/output/options.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import type { InstalledNode } from '../installed.ts';
import type { NodeValues } from '../values.ts';

export interface TrialContext {
  readonly terminal: Terminal;
  readonly kube: KubeApi;
  readonly options: GlobalOptions;
  /** As it runs now. */
  readonly node: InstalledNode;
  /** The settings before `node set`. Absent for `node try`. */
  readonly before?: NodeValues | undefined;
  readonly timeoutMs: number;
}

export interface Outcome {
  /** What was seen to work, or what failed. After the problem `locked-out`, `node set` puts the earlier NetworkPolicy back. */
  readonly result: string | Problem;
  /** Stored with the result, for the item in `check`. No secrets. */
  readonly evidence?: Json;
}

export interface Trial {
  readonly isSetUp: (values: NodeValues) => boolean;
  /** Whether `node set` has a reason for the trial, given that it has touched the item's settings. By default it has. */
  readonly isAffected?: (before: NodeValues, values: NodeValues, options: GlobalOptions) => boolean;
  readonly run: (context: TrialContext) => Promise<Outcome>;
}
