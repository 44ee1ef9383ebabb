import type { StateKey } from '../../types/brand.ts';
import type { Brake, PlannedBrake, Tickets, RecentUse, BreakGlasses, EndedBreakGlass, Refundable } from './types.ts';

export const BRAKES_KEY = 'brakes' as StateKey<readonly Brake[]>;
/** Those that are coming or running: see `planned-brake.ts`. */
export const PLANNED_BRAKES_KEY = 'planned-brakes' as StateKey<readonly PlannedBrake[]>;
/** For changes without a quorum: see `tickets.ts`. */
export const TICKETS_KEY = 'tickets' as StateKey<readonly Tickets[]>;
/** Uses of break-glass that may be reviewed again: see `repeated-reviews.ts`. */
export const RECENT_USES_KEY = 'recent-uses' as StateKey<readonly RecentUse[]>;

export const breakGlassKey = (org: string) => `breakglass/${org}` as StateKey<BreakGlasses>;
/** Oldest first: see `incident.ts`. */
export const endedBreakGlassKey = (org: string) => `ended-breakglass/${org}` as StateKey<readonly EndedBreakGlass[]>;
/** See `refund.ts`. */
export const refundableKey = (holder: string) => `refundable/${holder}` as StateKey<Refundable>;
