/** Validators that signed twice: see `evidence.ts`. */
export const EQUIVOCATIONS_KEY = 'evidence';
/** Number of the newest validator set. */
export const NEWEST_SET_KEY = 'set';
/** All teams, sorted by name. Absent on a chain that never had one. */
export const TEAMS_KEY = 'teams';
export const JOINERS_KEY = 'list/joiners';

export const setKey = (n: number): string => `set/${n}`;
/** Keys that a node replaced itself: see `node-rotations.ts`. */
export const rotationsKey = (org: string): string => `rotations/${org}`;
export const joinerKey = (org: string): string => `joiner/${org}`;
/** Height at which a validator was last seen to take part. */
export const liveKey = (validator: string): string => `live/${validator}`;
export const appHashKey = (slot: number): string => `app-hash/${slot}`;
/** Keys that a member replaced itself: see `member-keys.ts`. */
export const formerKeysKey = (org: string, member: string): string =>
  `former-keys/${org}/${encodeURIComponent(member.toWellFormed())}`;
/** Writes that a vote recently took from operators; see `operators.ts`. */
export const formerOperatorsKey = (cluster: string): string => `former-operators/${cluster}`;
