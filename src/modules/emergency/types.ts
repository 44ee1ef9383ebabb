import type { ClusterId, Hash, OrgId, PublicKeyHex } from '../../types/brand.ts';
import type { MemberPayload, NodePayload } from '../../types/payload-base.ts';

/** A person makes a ticket ready for its next change. */
export interface TicketUse {
  /** The proposal that issued it, and its number. */
  readonly id: number;
  readonly number: number;
  /** One organisation of each webhook: only their nodes may admit the change. */
  readonly orgs: readonly OrgId[];
  readonly timeMs: number;
  /** Of the member over `ticketBytes`, hexadecimal. Of a FIDO or P-256 key it is the bare SSHSIG: a whole one does not fit into the name of a ConfigMap. */
  readonly signature: string;
}

/** One organisation stops changes that would be admitted, without a vote. Natural key (org, member, nonce). From app version 4 on. */
export interface BrakePayload extends MemberPayload, Pick<Brake, 'clusters' | 'match' | 'team' | 'reason'> {
  readonly kind: 'brake';
  readonly nonce: string;
  /** At most an hour. */
  readonly forMs: number;
}

/** One person opens break-glass for itself; null closes that of its team or organisation. Natural key (org, member, nonce). From app version 4 on. */
export interface BreakGlassPayload extends MemberPayload {
  readonly kind: 'breakglass';
  readonly nonce: string;
  /** The owner of the namespaces. From app version 12 on. */
  readonly team?: string;
  readonly open: {
    readonly cluster: ClusterId;
    readonly match: readonly Scope[];
    readonly incident: string;
    /** From now on. The chain reduces this and `uses` to what the incident has left. */
    readonly forMs: number;
    readonly uses: number;
    /** The member's own break-glass, open or ended, whose scope and limits this replaces. From app version 10 on. */
    readonly continues?: number;
  } | null;
}

/** The store of a node has refused the write that this record admitted. Natural key (owner, record). From app version 8 on. */
export interface BreakGlassRefundPayload extends NodePayload {
  readonly kind: 'breakglass-refund';
  /** The organisation whose break-glass it is. */
  readonly owner: OrgId;
  readonly record: number;
}

/** The changes that an act for an emergency covers, like an entry of `match` in a policy. An absent list asks for nothing. */
export interface Scope {
  readonly resources?: readonly { readonly group: string; readonly resource: string }[];
  readonly namespaces?: readonly string[];
  readonly names?: readonly string[];
}

/** An organisation stops changes that the committee has approved. Stored in the list `brakes` until it may do so again. */
export interface Brake {
  readonly org: OrgId;
  readonly member: string;
  /** Names of clusters; globs are allowed. */
  readonly clusters: readonly string[];
  readonly match: readonly Scope[];
  /** The team whose own brake it is, and which votes on its end. Absent: the committee does. From app version 12 on. */
  readonly team?: string;
  readonly reason: string;
  readonly sinceMs: number;
  /** Only a vote changes it. */
  readonly untilMs: number;
  /** From then on the same organisation, or in a sole organisation the same member, may engage another one. */
  readonly againMs: number;
  readonly extended?: true;
}

export type Period = readonly [sinceMs: number, untilMs: number];

/** When a recurring brake holds. From app version 12 on. */
export interface Weekly {
  /** In order, with time between them. The chain enforces only these. */
  readonly periods: readonly Period[];
  /** The proposer states the rule and its zone, and the chain checks neither. Show them only through `checkedRule`. */
  readonly rule: string;
  readonly timeZone: string;
}

/** A brake that a vote has planned. Stored in the list `planned-brakes` until it ends. From app version 11 on. */
export interface PlannedBrake extends Pick<Brake, 'clusters' | 'match' | 'team' | 'reason' | 'sinceMs' | 'untilMs'> {
  /** The proposal that planned it. */
  readonly id: number;
  /** As it was voted. `periodsOf` says when the brake really holds. */
  readonly weekly?: Weekly;
  /** The periods that votes have skipped. One that was running is listed from the time of that vote. */
  readonly skipped?: readonly Period[];
}

/** The planned brake that stops a request. Its times are those of the running period. */
export interface PlannedStop extends PlannedBrake {
  /** All that are running and are about the request: a proposal must pass each of them. */
  readonly toPass: readonly number[];
  /** The proposal whose approval the request would use for the first time, if it can be proposed again. */
  readonly proposal?: {
    readonly id: number;
    readonly requester: { readonly user: string; readonly org: OrgId | null; readonly member: string | null };
  };
}

/** Whose break-glass it is. Without a team, it is for everything that no team owns. */
export interface Holder {
  readonly org: OrgId;
  readonly team?: string;
}

/** What decides who ratifies an incident. From app version 12 on. */
export interface Ratifiers extends Pick<Holder, 'team'> {
  /** The policies that gave the team the namespaces of the changes. */
  readonly policies?: readonly string[];
  /** A change has overridden something that its usual ratifiers may not decide. */
  readonly needsCommittee?: true;
}

/** Changes that one person may make without votes. */
export interface OpenBreakGlass extends Ratifiers {
  /** The record that opened it. */
  readonly id: number;
  readonly member: string;
  readonly cluster: ClusterId;
  readonly match: readonly Scope[];
  /** The reference of the incident. */
  readonly incident: string;
  readonly untilMs: number;
  readonly usesLeft: number;
  /** Records of the changes. From app version 7 on, one use may have several. */
  readonly uses: readonly number[];
  /** Absent if it was opened before app version 10. */
  readonly total?: IncidentTotal;
}

/** What counts towards the limits of an incident, over all its extensions. */
export interface IncidentTotal {
  readonly sinceMs: number;
  /** Includes the uses that the store has refunded. */
  readonly uses: number;
}

/** Stored in the list `ended-breakglass/<org>`, so that its member can learn why it ended, and can continue it. From app version 10 on. */
export interface EndedBreakGlass extends Pick<OpenBreakGlass, 'id' | 'member' | 'team' | 'cluster' | 'incident'> {
  readonly total: IncidentTotal;
  readonly endedMs: number;
  readonly cause: 'used-up' | 'expired' | 'closed';
}

/** Why break-glass cannot be opened, and the next command. */
export interface Obstacle {
  readonly reason: string;
  readonly command: string;
}

/** A use of break-glass that the API server may review again. Stored in the list `recent-uses`. From app version 7 on. */
export interface RecentUse extends Holder, Pick<OpenBreakGlass, 'id' | 'member'> {
  readonly untilMs: number;
  /** Equal for all its admission requests. */
  readonly key: string;
  /** Key of the object in the state. */
  readonly object: string;
  /** A write of one of these may undo it. */
  readonly paths: readonly string[];
  readonly records: readonly number[];
}

/** The uses of a holder's last break-glass that the store may give back. Stored under `refundable/<org>[/<team>]`. */
export interface Refundable extends Pick<OpenBreakGlass, 'id'> {
  /** The first record of each use. */
  readonly records: readonly number[];
  readonly refundsLeft: number;
  readonly untilMs: number;
  /** The break-glass before its last use, if that use has closed it. */
  readonly exhausted: OpenBreakGlass | null;
}

/** Changes without votes that no vote has accepted. */
export interface Unratified extends Ratifiers, Pick<OpenBreakGlass, 'id' | 'member' | 'incident' | 'uses'> {
  readonly proposal: number;
  /** The voters rejected them or did not decide in time: the holder may not open break-glass again until a vote accepts them. */
  readonly isOverdue?: true;
}

/** The incidents of one holder. */
export interface BreakGlass {
  readonly open: OpenBreakGlass | null;
  readonly unratified: readonly Unratified[];
}

/** Stored under `breakglass/<org>`. `unratified` includes the incidents of teams, but `open` does not: read it with `openIn`. */
export interface BreakGlasses extends BreakGlass {
  readonly openOfTeams?: readonly OpenBreakGlass[];
}

/** Changes that one person may make while the chain has no quorum. Stored in the list `tickets`. */
export interface Tickets {
  /** The proposal that issued them. */
  readonly id: number;
  readonly org: OrgId;
  readonly member: string;
  /** Of the member when they were issued. */
  readonly key: PublicKeyHex;
  readonly cluster: ClusterId;
  readonly match: readonly Scope[];
  readonly untilMs: number;
  /** They are numbered from 1. */
  readonly count: number;
  readonly spent: readonly SpentTicket[];
}

/** The node of an organisation has admitted a change with a ticket. Two of them with the same ticket and organisation prove that the node broke the rules. */
export interface SpentTicket {
  readonly ticket: number;
  readonly org: OrgId;
  /** Of the admission request that the node answered. */
  readonly uid: string;
  /** Equal if the node of another webhook admitted the same change. */
  readonly pair: Hash;
  /** The record. */
  readonly leaf: number;
}

/** A request of this user, which the node of this organisation answers. */
export interface TicketRequest {
  readonly cluster: ClusterId;
  readonly user: string;
  readonly org: OrgId;
  readonly nowMs: number;
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    brake: BrakePayload;
    breakglass: BreakGlassPayload;
    'breakglass-refund': BreakGlassRefundPayload;
  }
}

declare module '../../types/config-change.ts' {
  interface ConfigChanges {
    /** Moves the end of a brake; 0 releases it now. It does not wait for the delay of the configuration. From app version 4 on. */
    'brake-set': { readonly type: 'brake-set'; readonly org: OrgId; readonly untilMs: number; readonly replaces: Hash };
    /** Stops new changes between two times. From app version 11 on, as is the next. */
    'brake-plan': Pick<Brake, 'clusters' | 'match' | 'team' | 'reason' | 'untilMs'> & {
      readonly type: 'brake-plan';
      readonly fromMs: number;
      readonly weekly?: Weekly;
    };
    /** Gives a planned brake an earlier end; 0 ends or cancels it now. */
    'brake-end': {
      readonly type: 'brake-end';
      readonly brake: number;
      readonly untilMs: number;
      /** The brake goes on after this time, so the vote skips only the period from `untilMs` to then. From app version 12 on. */
      readonly resumesMs?: number;
    };
    /** Accepts changes that were made without votes, and no others: `uses` are their records. From app version 4 on. */
    'breakglass-ratify': {
      readonly type: 'breakglass-ratify';
      readonly org: OrgId;
      readonly id: number;
      readonly uses: readonly number[];
    };
    /** Lets a member make `count` changes while the chain has no quorum. From app version 5 on. */
    'tickets-put': {
      readonly type: 'tickets-put';
      readonly org: OrgId;
      readonly member: string;
      readonly cluster: ClusterId;
      readonly match: readonly Scope[];
      readonly untilMs: number;
      readonly count: number;
    };
  }
}
