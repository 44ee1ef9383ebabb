import type { ControlPlaneRole } from './chain.ts';

/** A user that is no member, and that the gate has refused several times of late. */
export interface RefusedController {
  readonly user: string;
  readonly refusals: number;
  /** Empty if only objects without a namespace were refused. */
  readonly namespaces: readonly string[];
  /** The role that would admit it; `exemption`; or `impersonated` for a ServiceAccount that never showed its token. */
  readonly needs: ControlPlaneRole | 'exemption' | 'impersonated';
}
