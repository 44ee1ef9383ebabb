import type { ClusterId, Hash, OrgId } from '../../types/brand.ts';
import type { MemberPayload, NodePayload } from '../../types/payload-base.ts';

/** An exact number as text, with at most six decimals: `0.04`, `-12.50`. Canonical JSON has no integers beyond 2^53, and no float holds a price. */
export type Decimal = string;

/** Who pays for the Pods and claims of some namespaces. */
export interface Account {
  readonly name: string;
  readonly payer: OrgId;
  /** Patterns. The first account that matches counts; the last one has `*`. */
  readonly namespaces: readonly string[];
}

/** Nodes or volumes of one provider, with the same prices. The first pool that matches counts. */
export interface Pool {
  readonly name: string;
  readonly provider: OrgId;
  /** `key=value`. A pool has either this or `storageClass`. */
  readonly nodeLabel?: string;
  readonly storageClass?: string;
  /** For a core-hour, GiB-hour or device-hour. */
  readonly prices: readonly { readonly resource: string; readonly price: Decimal }[];
}

/** The sponsor pays a part of the charges of an account, instead of its payer. */
export interface Subsidy {
  readonly sponsor: OrgId;
  readonly account: string;
  readonly percent: Decimal;
  /** For one period. */
  readonly maximum?: Decimal;
  /** The last month, such as `2027-06`. */
  readonly lastPeriod?: string;
}

export interface Tariff {
  /** ISO 4217. */
  readonly currency: string;
  /** Of the smallest unit of the currency. */
  readonly decimals: number;
  /** `usage`: CPU and memory count with what a Pod used, if that is more than it requested. */
  readonly basis: 'requests' | 'usage';
  readonly accounts: readonly Account[];
  readonly pools: readonly Pool[];
  /** A Pod that requests less counts with this, so that none is free. */
  readonly podMinimum: { readonly millicores: number; readonly mebibytes: number };
  /** For each window in which an organisation's node reported in time. */
  readonly operatorFee: Decimal;
  readonly subsidies: readonly Subsidy[];
  /** A reading that is further from the median is a deviation. */
  readonly tolerancePercent: Decimal;
  /** Absent: a calendar month in UTC. */
  readonly periodMs?: number;
  readonly windowMs: number;
  /** How long a window waits for readings after its end. */
  readonly graceMs: number;
}

/** A tariff counts from `fromMs` until the next one does. `tariffs/<cluster>` lists them, from that of the open period on. */
export interface ScheduledTariff {
  readonly fromMs: number;
  /** Null: nothing is metered from then on. */
  readonly tariff: Tariff | null;
  readonly hash: Hash | null;
  /** The observers of the cluster when it was put. Only these get the fee, because payers approved no more. */
  readonly paidObservers: readonly OrgId[];
  readonly proposal: number;
}

/** Something that was in use and has no price. `pool` is empty if it was in no pool. */
export interface Unpriced {
  readonly pool: string;
  readonly resource: string;
}

export interface Reading {
  /** Millicore-seconds, MiB-seconds or device-seconds, for each of the `itemsOf` the tariff. */
  readonly quantities: readonly number[];
  readonly unpriced: readonly Unpriced[];
}

/** What one observer measured in one window. Natural key (cluster, windowFromMs, node). From app version 7 on. */
export interface MeterReadingPayload extends NodePayload, Reading {
  readonly kind: 'meter-reading';
  readonly cluster: ClusterId;
  readonly windowFromMs: number;
  readonly tariff: Hash;
}

/** The readings of a window that is not closed yet, under `readings/<cluster>/<start>`. */
export type WindowReadings = readonly (Reading & { readonly org: OrgId })[];

export interface Interval {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** In how many windows an observer reported in time, and in how many not. Of the first: how many deviated, and how many earn the fee. */
export interface ObserverWindows {
  readonly org: OrgId;
  readonly reported: number;
  readonly missed: number;
  readonly deviated: number;
  readonly paid: number;
}

/** What the closed windows of a period add up to. */
export interface Measured {
  /** Sums of the medians, as integers, for each of the `itemsOf` the tariff. */
  readonly quantities: readonly string[];
  /** Times with too few readings, which are not billed. The first begins before the period if the chain was halted for whole periods. */
  readonly gaps: readonly Interval[];
  /** By name. */
  readonly observers: readonly ObserverWindows[];
  readonly unpriced: readonly Unpriced[];
}

/** The payer owes the provider this much more than the statement of `period` says; less if the amount is negative. */
export interface Correction {
  readonly period: string;
  readonly payer: OrgId;
  readonly provider: OrgId;
  readonly amount: Decimal;
  readonly currency: string;
  readonly reason: string;
}

export type VotedCorrection = Correction & { readonly proposal: number };

/** The oldest period that has no statement yet. */
export interface OpenPeriod extends Interval {
  /** Windows before this time are closed. */
  readonly closedUntilMs: number;
  readonly measured: Measured;
  readonly corrections: readonly VotedCorrection[];
}

/** Stored under `meter/<cluster>`. */
export interface Meter {
  /** Null after the last period of a tariff that has ended. */
  readonly open: OpenPeriod | null;
  /** The period of the newest statement. */
  readonly latest: string | null;
  /** The end of the newest window that has a reading. */
  readonly reportedUntilMs: number;
  /** No window closes for lack of time before this. Set when the chain has been halted. */
  readonly waitsUntilMs: number;
}

interface Debt {
  readonly payer: OrgId;
  readonly provider: OrgId;
  readonly amount: Decimal;
}

/** The payer owes the provider the amount. A `subsidy` is negative for the account's payer, and its `sponsorship` is the same amount for the sponsor. */
export type StatementLine = Debt &
  (
    | {
        readonly type: 'usage';
        readonly account: string;
        readonly pool: string;
        readonly resource: string;
        readonly quantity: string;
        readonly price: Decimal;
      }
    | { readonly type: 'fee'; readonly windows: number }
    | { readonly type: 'subsidy' | 'sponsorship'; readonly account: string; readonly sponsor: OrgId }
    | { readonly type: 'correction'; readonly period: string; readonly reason: string; readonly proposal: number }
  );

/** All that `settlementOf` computes. */
export interface Settlement {
  readonly lines: readonly StatementLine[];
  /** The sum of the lines of each pair: what an invoice says. */
  readonly gross: readonly Debt[];
  /** What each organisation gets, less what it pays. They add up to 0. */
  readonly positions: readonly { readonly org: OrgId; readonly amount: Decimal }[];
  /** Payments that settle all positions. */
  readonly transfers: readonly { readonly from: OrgId; readonly to: OrgId; readonly amount: Decimal }[];
}

/** Stored for ever under `statement/<cluster>/<period>`, with all inputs of its arithmetic. It never changes. */
export interface Statement extends Interval, Settlement {
  readonly cluster: ClusterId;
  readonly period: string;
  readonly previous: string | null;
  readonly issuedMs: number;
  readonly tariff: Tariff;
  /** The vote on the tariff. */
  readonly proposal: number;
  readonly measured: Measured;
  readonly corrections: readonly VotedCorrection[];
}

/** An objection to a line, which stays owed. Natural key (org, member, cluster, period, line). From app version 7 on. */
export interface DisputePayload extends MemberPayload {
  readonly kind: 'dispute';
  readonly cluster: ClusterId;
  readonly period: string;
  /** From 1. */
  readonly line: number;
  readonly reason: string;
}

/** What was said about a statement afterwards, under `remarks/<cluster>/<period>`. */
export interface Remarks {
  readonly disputes: readonly (Pick<DisputePayload, 'line' | 'org' | 'member' | 'reason'> & {
    readonly atMs: number;
  })[];
  /** `billedIn`: the period whose statement has its line. */
  readonly corrections: readonly (VotedCorrection & { readonly billedIn: string })[];
}

declare module '../../types/transaction.ts' {
  interface Payloads {
    'meter-reading': MeterReadingPayload;
    dispute: DisputePayload;
  }
}

declare module '../../types/config-change.ts' {
  interface ConfigChanges {
    /** The tariff from the next period on; null ends the metering. `replaces`: the tariff of the newest vote. From app version 7 on. */
    'tariff-put': {
      readonly type: 'tariff-put';
      readonly cluster: ClusterId;
      readonly tariff: Tariff | null;
      readonly replaces: Hash | null;
    };
    /** Adds a line to the next statement. From app version 7 on. */
    'correction-put': { readonly type: 'correction-put'; readonly cluster: ClusterId; readonly correction: Correction };
  }
}
