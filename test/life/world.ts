import type { Name, Sender, State, User } from './company.ts';
import type { Right } from './rights/verdict.ts';

/** The change of an object from what it is now. */
export interface Change {
  readonly name: Name;
  /** Null deletes it. An UPDATE keeps what the cluster has added outside the fields of `State`. */
  readonly to: State | null;
  /** `scale`: through that subresource. `orphan`: a deletion with `--cascade=orphan`. */
  readonly via?: 'scale' | 'orphan';
}

export interface Request extends Change {
  readonly user: Sender;
  /** It is what this command sends now, so a world may run that instead. */
  readonly command?: 'rollout undo' | 'helm rollback';
}

export interface Answer {
  readonly isAdmitted: boolean;
  /** The proposal whose approval admits it, or the one that this refusal has opened. */
  readonly proposal?: number;
}

/** What a member asks for with `propose change`. */
export interface Plan {
  readonly author: User;
  /** In the order in which a tool applies them. A hook that exists is deleted, and then created. */
  readonly changes: readonly Change[];
  readonly applier?: User;
  readonly reason?: string;
  readonly notAfterMs?: number;
  /** It is for the Helm release, whose chart may have this `test`. */
  readonly helm?: { readonly test?: State };
  /** The planned brakes that it passes. */
  readonly passes?: readonly number[];
  /** It lists no grants, and so has none of the terms above. */
  readonly isOfEarlierPlugin?: boolean;
}

/** What the voters read. */
export interface Review {
  /** The whole text, as the plugin prints it. */
  readonly printed: string;
  /** The objects for which it promises a rollback, also by deleting or creating them. */
  readonly rollbacks: readonly Name[];
  /** Whether its row for that right names this user, or a group such as "anybody" or "deployers" to which the user may belong. */
  readonly names: (user: User, right: Right) => boolean;
}

/** In milliseconds. */
export interface Timing {
  /** `deadlines.execution` and `deadlines.rollback` of the policy. */
  readonly executionMs: number;
  readonly rollbackMs: number;
  /** How long a Helm command that began in time may go on. */
  readonly finishMs: number;
  /** Until observers have reported a request that was admitted but not stored. */
  readonly reportMs: number;
  /** How far the chain's time of an event may be from `now()` just after it. */
  readonly marginMs: number;
}

/**
 * One namespace of one company, not governed at first. Each method returns when the cluster's controllers have reacted,
 * and observers have reported what was stored. Only findings may wait until `pass`, `approve` or `ratify`.
 */
export interface World {
  readonly timing: Timing;
  now(): number;
  pass(ms: number): Promise<void>;

  read(name: Name): Promise<State | null>;
  uid(name: Name): Promise<string | undefined>;
  /** What the gate would answer. It changes nothing, as a dry run. */
  probe(request: Request): Promise<Answer>;
  send(request: Request): Promise<Answer>;
  /** The API server refuses it after its admission. */
  sendUnstored(request: Request): Promise<Answer>;
  /** The HorizontalPodAutoscaler's controller. */
  autoscale(name: Name, replicas: number): Promise<void>;

  /** Undefined if another proposal has one of its changes, or if this world has no earlier plugin. */
  propose(plan: Plan): Promise<number | undefined | 'wrong reason'>;
  /** Two members other than Bob read the review, and approve. */
  approve(proposal: number): Promise<Review>;
  /** All members but Bob vote against it, whatever they voted before. The chain may refuse their ballots. */
  reject(proposal: number): Promise<void>;
  /** The chain may refuse this too. */
  withdraw(proposal: number, author: User): Promise<void>;

  /** Members grant this user restarts and scaling, until the returned function is called. */
  grantAccess(user: User): Promise<() => Promise<void>>;
  /** Carol opens break-glass, makes the change, and closes it. False if she could not open it. */
  breakGlass(change: Change): Promise<boolean>;
  /** Carol opens or continues break-glass for the namespace, and for the kind of `widenedTo`. False if she could not. */
  openIncident(incident: string, uses: number, widenedTo?: Name): Promise<boolean>;
  /** Returns how many votes on it are open afterwards. */
  closeIncident(incident: string): Promise<number>;
  /** A write of which the log has no record: Carol's repair while the node is down, or one to etcd. */
  writeAround(change: Change, how: 'outage' | 'etcd'): Promise<void>;
  /** Members ratify every use of break-glass and every finding. Returns the reviews that they read. */
  ratify(): Promise<readonly string[]>;

  /** Members plan a brake, for this namespace or another one. Returns its number. Only lives with `hasBrakes` need these two. */
  planBrake?(periods: readonly (readonly [fromMs: number, untilMs: number])[], isElsewhere: boolean): Promise<number>;
  endBrake?(id: number, skipsPeriod: boolean): Promise<void>;
  /** Whether a brake can have several periods. */
  readonly hasWeeklyBrakes?: boolean;

  /** Bob is voted out, and keeps his permissions in the cluster. */
  removeBob(): Promise<void>;
  /** With the deployers of the setting and the operator exempt. It returns when the baseline is adopted. */
  govern(): Promise<void>;
  /** `warn`: the policy stays, with `--mode warn`. */
  ungovern(how?: 'warn'): Promise<void>;

  /** Absent if this world cannot require reasons. */
  readonly reasons?: {
    /** Members vote that the policy has this pattern, or none. */
    require(pattern: string | undefined): Promise<void>;
    /** Whether the log takes the approving ballot of a member. */
    takesApproval(proposal: number): Promise<boolean>;
    /** The refused user, or a member for one who is none, gives this reason. Returns whether the log took it. */
    give(proposal: number, user: User, reason: string): Promise<boolean>;
  };

  /** Whom `who-can` lists for the namespace. */
  whoCan(): Promise<readonly User[]>;
  /** Whether the product takes the object, as it is now, for accepted; undefined if it cannot tell. */
  isAccepted(name: Name): Promise<boolean | undefined>;
}
