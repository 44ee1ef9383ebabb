export const BRAKES_KEY = 'brakes';
/** For changes without a quorum: see `tickets.ts`. */
export const TICKETS_KEY = 'tickets';
/** Uses of break-glass that may be reviewed again: see `repeated-reviews.ts`. */
export const RECENT_USES_KEY = 'recent-uses';

export const breakGlassKey = (org: string): string => `breakglass/${org}`;
/** See `refund.ts`. */
export const refundableKey = (org: string): string => `refundable/${org}`;
