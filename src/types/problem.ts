import type { Text } from './text.ts';

export interface Problem {
  /** The same wherever the problem is reported, such as `gate-outdated`. */
  readonly kind: string;
  /** `alarm`: changes may bypass the votes now. `fault`: the chain is not healthy. `warning`: somebody should act. `note`: it is over, and needs nobody. */
  readonly severity: 'alarm' | 'fault' | 'warning' | 'note';
  readonly text: Text;
  /** The steps that end it. Their commands are made with `offered`, and so carry the rights that they need. */
  readonly remedies: readonly Text[];
}
