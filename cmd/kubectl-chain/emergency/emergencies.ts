import type { ChainReader } from '../../../src/client/reader.ts';
import {
  accessSentence,
  brakedText,
  brakeSentence,
  breakGlassSentence,
  incidentSentence,
  plannedBrakeSentence,
} from '../../../src/client/sentences/without-votes.ts';
import { withoutOrg, namingOf, personText, type Naming } from '../../../src/client/sentences/naming.ts';
import { timeOf } from '../../../src/client/time-text.ts';
import { shellWord } from '../../../src/errors/shell-word.ts';
import { checkedRule } from '../../../src/files/weekly-rule.ts';
import { nextPeriod } from '../../../src/modules/emergency/brake-periods.ts';
import { KEY } from '../../../src/execution/state-keys.ts';
import { holderName, openIn, teamField } from '../../../src/modules/emergency/holders.ts';
import { closeCommand, UNRATIFIED_MAX } from '../../../src/modules/emergency/incident.ts';
import {
  BRAKES_KEY,
  breakGlassKey,
  PLANNED_BRAKES_KEY,
  TICKETS_KEY,
} from '../../../src/modules/emergency/state-keys.ts';
import type { Period, PlannedBrake, Scope } from '../../../src/modules/emergency/types.ts';
import { documentOf } from '../../../src/review/chain/state-documents.ts';
import { scopeText } from '../../../src/review/cluster/scope.ts';
import { offer, proposersIn } from '../core/chain/who-may.ts';
import { closing, closingAccess, isOfAnotherOrg, isOffCall, stoppingByVote, type EndingFacts } from './ways-to-end.ts';
import { accessText } from '../../../src/client/config-title.ts';
import { ACCESSES_KEY, accessKey } from '../../../src/modules/access/state-keys.ts';
import type { AccessGrant } from '../../../src/modules/access/types.ts';
import { offered, toPropose } from '../../../src/client/problems/problem.ts';
import { joined, moment, say, type Sentence } from '../../../src/text/sentence.ts';

/** What organisations do without votes now, and what of it the committee has not decided. Times are RFC 3339. */
export interface EmergenciesJson {
  readonly brakes: readonly {
    readonly org: string;
    readonly member: string;
    /** Present if it holds only in this team's namespaces. */
    readonly team?: string;
    readonly clusters: readonly string[];
    readonly scope: string;
    readonly match: readonly Scope[];
    readonly reason: string;
    readonly until: string;
  }[];
  /** Coming or running, by their start. They are no emergency. */
  readonly plannedBrakes: readonly {
    /** The proposal that planned it. */
    readonly id: number;
    readonly team?: string;
    readonly clusters: readonly string[];
    readonly scope: string;
    readonly match: readonly Scope[];
    readonly reason: string;
    /** Of a weekly brake, these are the times of the running or next period. */
    readonly from: string;
    readonly until: string;
    readonly running: boolean;
    readonly weekly?: {
      /** With its time zone. Null if it does not give the periods that the chain enforces. */
      readonly rule: string | null;
      /** The end of the last period. */
      readonly until: string;
      /** Those that are not over yet. */
      readonly skipped: readonly { readonly from: string; readonly until: string }[];
    };
  }[];
  readonly breakGlass: readonly {
    /** The record that opened it. */
    readonly id: number;
    readonly org: string;
    readonly member: string;
    /** Absent if it is for the namespaces that no team owns. */
    readonly team?: string;
    readonly cluster: string;
    readonly scope: string;
    readonly match: readonly Scope[];
    readonly incident: string;
    readonly until: string;
    readonly usesLeft: number;
    /** How many changes it has admitted. */
    readonly uses: number;
  }[];
  /** Open accesses for an incident. */
  readonly access: readonly {
    readonly proposal: number;
    readonly org: string;
    readonly member: string;
    readonly user: string;
    readonly cluster: string;
    readonly scope: string;
    readonly grant: AccessGrant;
    readonly reason: string;
    readonly until: string;
    readonly uses: number;
  }[];
  readonly ratifications: readonly {
    readonly org: string;
    readonly member: string;
    readonly team?: string;
    /** The record that opened the break-glass. */
    readonly breakGlass: number;
    readonly incident: string;
    /** Records of the changes. */
    readonly records: readonly number[];
    readonly proposal: number;
    /** The voters did not accept it in time: the team, or else the organisation, cannot open break-glass. */
    readonly overdue: boolean;
  }[];
  /** For changes while the chain has no quorum. */
  readonly tickets: readonly {
    readonly org: string;
    readonly member: string;
    readonly cluster: string;
    readonly scope: string;
    readonly until: string;
    readonly ended: boolean;
    /** The proposal that issued them. */
    readonly proposal: number;
    readonly count: number;
    /** The records of nodes that admitted a change with one of them. */
    readonly used: readonly { readonly ticket: string; readonly org: string; readonly record: number }[];
  }[];
}

type State = Awaited<ReturnType<ChainReader['state']>>['values'];

/** `values`: with `BRAKES_KEY` and `KEY.orgs`. */
export async function emergencies(reader: ChainReader, values: State, nowMs: number): Promise<EmergenciesJson> {
  const orgs = documentOf(values, KEY.orgs) ?? [];
  const state = await reader.state([PLANNED_BRAKES_KEY, TICKETS_KEY, ACCESSES_KEY, ...orgs.map(breakGlassKey)]);
  const glasses = orgs.flatMap((org) => {
    const found = documentOf(state.values, breakGlassKey(org));
    return found === undefined ? [] : [{ org, ...found }];
  });
  const accessKeys = (documentOf(state.values, ACCESSES_KEY) ?? []).map(accessKey);
  const accesses = accessKeys.length === 0 ? state : await reader.state(accessKeys);
  return {
    brakes: (documentOf(values, BRAKES_KEY) ?? [])
      .filter(({ untilMs }) => nowMs < untilMs)
      .map(({ org, member, team, clusters, match, reason, untilMs }) => {
        return {
          org,
          member,
          ...teamField(team),
          clusters,
          scope: scopeText(match),
          match,
          reason,
          until: timeOf(untilMs),
        };
      }),
    plannedBrakes: (documentOf(state.values, PLANNED_BRAKES_KEY) ?? []).flatMap((brake) => plannedJson(brake, nowMs)),
    breakGlass: glasses.flatMap(({ org, ...all }) =>
      openIn(all)
        .filter(({ untilMs }) => nowMs < untilMs)
        .map((open) => {
          const { id, member, team, cluster, match, incident, untilMs, usesLeft, uses } = open;
          const limits = { until: timeOf(untilMs), usesLeft, uses: uses.length };
          return { id, org, member, ...teamField(team), cluster, scope: scopeText(match), match, incident, ...limits };
        }),
    ),
    access: accessKeys
      .flatMap((key) => documentOf(accesses.values, key) ?? [])
      .filter(({ end, untilMs }) => end === undefined && nowMs < untilMs)
      .map(({ proposal, grant, reason, untilMs, useCount: uses }) => {
        const { org, member, user, cluster } = grant;
        return {
          proposal,
          org,
          member,
          user,
          cluster,
          scope: accessText(grant),
          grant,
          reason,
          until: timeOf(untilMs),
          uses,
        };
      }),
    ratifications: glasses.flatMap(({ org, unratified }) =>
      unratified.map(({ id, member, team, incident, uses, proposal, isOverdue = false }) => {
        return {
          org,
          member,
          ...teamField(team),
          breakGlass: id,
          incident,
          records: uses,
          proposal,
          overdue: isOverdue,
        };
      }),
    ),
    tickets: (documentOf(state.values, TICKETS_KEY) ?? []).map(
      ({ id, org, member, cluster, match, untilMs, count, spent }) => ({
        org,
        member,
        cluster,
        scope: scopeText(match),
        until: timeOf(untilMs),
        ended: untilMs <= nowMs,
        proposal: id,
        count,
        used: spent.map((one) => ({ ticket: `${id}.${one.ticket}`, org: one.org, record: one.leaf })),
      }),
    ),
  };
}

const periodJson = ([sinceMs, untilMs]: Period) => ({ from: timeOf(sinceMs), until: timeOf(untilMs) });

/** Empty once its last period is over. */
function plannedJson(brake: PlannedBrake, nowMs: number): EmergenciesJson['plannedBrakes'] {
  const { id, team, clusters, match, reason, untilMs, weekly, skipped = [] } = brake;
  const period = nextPeriod(brake, nowMs);
  if (period === undefined) return [];
  const recurring = weekly && {
    rule: checkedRule(weekly) ?? null,
    until: timeOf(untilMs),
    skipped: skipped.filter(([sinceMs, endMs]) => nowMs < endMs && sinceMs < untilMs).map(periodJson),
  };
  const times = { ...periodJson(period), running: period[0] <= nowMs, ...(recurring && { weekly: recurring }) };
  return [{ id, ...teamField(team), clusters, scope: scopeText(match), match, reason, ...times }];
}

const MAY_REPAIR = say`To let a member on call make repairs while the node is down: ${toPropose('cluster --may-repair MEMBER')}`;

export const noTickets = (hasReplicas: boolean): Sentence =>
  hasReplicas
    ? say`tickets are for chains of several companies, and do not work with a node that runs as replicas. ${MAY_REPAIR}`
    : say`tickets do not work with one node, because a running node must accept them. ${MAY_REPAIR}`;

export function plannedBrakeLines(
  found: Pick<EmergenciesJson, 'plannedBrakes'> & { readonly clusters: readonly unknown[] },
): readonly Sentence[] {
  const n = namingOf(0, found.clusters.length);
  return found.plannedBrakes.flatMap((brake) => {
    const { id, reason, from, until, weekly } = brake;
    const next = brake.running
      ? say`${plannedBrakeSentence(brake, n)} (to propose an exception, use --pass-brake ${id})`
      : say`the planned brake/${id} will stop new ${brakedText(brake, n)} from ${moment(from)} until ${moment(until)}: ${reason}`;
    if (weekly === undefined) return next;
    const rule = weekly.rule === null ? say`at times that do NOT follow its stated rule` : say`every ${weekly.rule}`;
    const skips = weekly.skipped.map((one) => say`; it is skipped from ${moment(one.from)} until ${moment(one.until)}`);
    return [next, say`brake/${id} recurs ${rule}, until ${moment(weekly.until)}${joined(skips)}`];
  });
}

/** Tickets that can still be used. */
export function ticketLines({
  tickets,
  validators,
  replicas,
}: Pick<EmergenciesJson, 'tickets'> & {
  readonly validators: number;
  readonly replicas?: object;
}): readonly Sentence[] {
  const lines = tickets.flatMap(({ org, member, cluster, scope, until, ended, proposal, count, used }) => {
    const left = count - new Set(used.map(({ ticket }) => ticket)).size;
    if (ended || left === 0) return [];
    return say`${org}/${member} has ${left} of ${count} tickets of proposal/${proposal} until ${moment(until)}, for ${scope} on ${cluster} while the chain has no quorum`;
  });
  return (validators === 1 || replicas !== undefined) && lines.length > 0 ? [noTickets(replicas !== undefined)] : lines;
}

/** Nodes that admitted two changes with one ticket. */
export function brokenTicketLines({ tickets }: Pick<EmergenciesJson, 'tickets'>): readonly Sentence[] {
  return tickets.flatMap(({ used }) =>
    used.flatMap((one, i) => {
      const before = used.slice(0, i).find(({ ticket, org }) => ticket === one.ticket && org === one.org);
      if (before === undefined) return [];
      return say`the node of ${one.org} admitted two changes with ticket ${one.ticket}, although a ticket allows only one. That node is faulty or dishonest: see records ${before.record} and ${one.record}`;
    }),
  );
}

/** What everybody must see first, each with the way in which this viewer can end it. */
export function emergencyLines(
  { brakes, breakGlass, access, clusters }: EmergenciesJson & { readonly clusters: readonly unknown[] },
  viewer: EndingFacts,
): readonly Sentence[] {
  const n = namingOf(viewer.orgs.length, clusters.length);
  const hasSeveral = (org: string): boolean => breakGlass.filter((one) => one.org === org).length > 1;
  return [
    ...brakes.map((brake) => {
      const { org, member } = brake;
      const namesMember = !n.namesOrgs || brakes.filter((one) => one.org === org).length > 1;
      const whose = namesMember ? shellWord(withoutOrg(`${org}/${member}`, viewer.orgs)) : org;
      const release = offer(viewer, proposersIn(viewer.orgs), `kubectl chain propose brake --release ${whose}`);
      return say`BRAKE: ${brakeSentence(brake, n)}; to release it: ${release}`;
    }),
    ...breakGlass.map((one) => breakGlassLine(one, viewer, n, hasSeveral(one.org))),
    ...access.map(
      (one) =>
        say`ACCESS: ${accessSentence(one, n)} (uses so far: ${one.uses}); to end it: ${closingAccess(viewer, one.proposal)}`,
    ),
  ];
}

function breakGlassLine(
  open: EmergenciesJson['breakGlass'][number],
  viewer: EndingFacts,
  n: Naming,
  isOneOfSeveral: boolean,
): Sentence {
  const { member, incident, until } = open;
  const close = closing(viewer, open, closeCommand(open, isOneOfSeveral));
  if (isOffCall(viewer, open))
    return say`BREAK-GLASS of ${personText(open, n)} admits no more changes, because ${member} is no longer on call: ${incident}. The vote on the changes made so far begins at ${moment(until)}; to begin it now: ${close}`;
  const what = say`BREAK-GLASS: ${breakGlassSentence(open, n)}`;
  return isOfAnotherOrg(viewer, open)
    ? say`${what}. ${stoppingByVote(viewer, open)}`
    : say`${what}; to end it: ${close}`;
}

/** Each ratification, and the teams or organisations that have too many to open break-glass again. */
export function ratificationLines(
  { ratifications }: Pick<EmergenciesJson, 'ratifications'>,
  n: Naming,
): readonly Sentence[] {
  // The use of a ticket names its own record, and does not count.
  const incidents = ratifications.filter(({ breakGlass, records }) => breakGlass !== records[0]);
  const blocked = [...Map.groupBy(incidents, ({ org, team }) => `${org}/${team ?? ''}`).values()].flatMap(
    (own) => own[UNRATIFIED_MAX - 1] ?? [],
  );
  return [
    ...ratifications.map((one) => ratificationLine(one, n)),
    ...blocked.map(
      (one) =>
        say`${holderName(one)} cannot open break-glass for a new incident until one of these ${UNRATIFIED_MAX} is ratified`,
    ),
  ];
}

function ratificationLine(one: EmergenciesJson['ratifications'][number], n: Naming): Sentence {
  const { breakGlass, proposal, overdue } = one;
  const what = incidentSentence(one, n);
  const undo = toPropose(`change --undo breakglass/${breakGlass}`, 'run');
  return overdue
    ? say`${what}, and the voters did not accept it, so ${holderName(one)} cannot open break-glass. To revert it, ${undo}. Whether or not you revert it, ask for a new vote: ${toPropose(`ratify breakglass/${breakGlass}`)}`
    : say`${what}. The other voters must now review it: ${offered({ voteOn: proposal }, `kubectl chain approve ${proposal}`)}`;
}
