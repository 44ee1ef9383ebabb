/** The sentences of `status` and of notifications about what is done without votes. Each leaves the next command to its caller. Times are RFC 3339. */
import { counted } from '../../codec/english.ts';
import { checkedRule } from '../../files/weekly-rule.ts';
import type { Scope, Weekly } from '../../modules/emergency/types.ts';
import type { AccessGrant } from '../../modules/access/types.ts';
import { moment, named, say, words, type Sentence } from '../../text/sentence.ts';
import { clustersText, personText, quoted, type Naming } from './naming.ts';
import { accessScope, hasUsualResources, inNamespaces, scopeSentence } from './scope.ts';

interface Act {
  readonly org: string;
  readonly member: string;
}

interface ActOfTeam extends Act {
  readonly team?: string | undefined;
}

interface Braking {
  readonly clusters: readonly string[];
  readonly match: readonly Scope[];
  readonly reason: string;
  readonly until: string;
}

interface Opening extends ActOfTeam {
  readonly cluster: string;
  readonly match: readonly Scope[];
  readonly incident: string;
  readonly until: string;
  readonly usesLeft: number;
  /** How many changes it has admitted. */
  readonly uses: number;
}

interface Accessing {
  readonly grant: AccessGrant;
  readonly reason: string;
  readonly until: string;
}

interface Incident extends ActOfTeam {
  readonly incident: string;
  readonly records: readonly number[];
}

const LISTED_RECORDS_MAX = 4;

const forReason = (reason: string): Sentence => (reason.trim() === '' ? say`` : say` for ${quoted(reason)}`);

const actorText = (act: ActOfTeam, n: Naming): Sentence =>
  say`${personText(act, n)}${act.team === undefined ? '' : say` of team ${named(act.team)}`}`;

export const brakedText = ({ match, clusters }: Pick<Braking, 'match' | 'clusters'>, n: Naming): Sentence =>
  say`changes to ${scopeSentence(match)}${clustersText(clusters, n)}`;

export const brakeSentence = (brake: ActOfTeam & Braking, n: Naming): Sentence =>
  say`${actorText(brake, n)} pulled the brake${forReason(brake.reason)}: approved ${brakedText(brake, n)} are refused until ${moment(brake.until)}`;

/** For one that is running. */
export const plannedBrakeSentence = (brake: Braking & { readonly id: number }, n: Naming): Sentence =>
  say`the planned brake/${brake.id} stops new ${brakedText(brake, n)} NOW, until ${moment(brake.until)}: ${quoted(brake.reason)}`;

/** `every Fri 16:00 to Mon 08:00 in Europe/Berlin`. A rule that does not give the signed periods is never shown. */
export function weeklyText(weekly: Weekly): string {
  const rule = checkedRule(weekly);
  return rule === undefined
    ? `in ${counted(weekly.periods.length, 'period')} that do NOT follow the stated rule`
    : `every ${rule}`;
}

/** `bob opened break-glass in shop for INC-7: 20 changes without votes, until 03:28 UTC` */
export function breakGlassSentence(open: Opening, n: Naming): Sentence {
  const { cluster, match, incident, until, usesLeft, uses } = open;
  const [first = {}] = match;
  const isUsual = match.length === 1 && hasUsualResources(first) && first.names === undefined;
  const on = clustersText([cluster], n);
  const where = isUsual ? say`${inNamespaces(first)}${on}` : '';
  const what = isUsual ? '' : say` to ${scopeSentence(match)}${on}`;
  const verb = words(uses === 0 ? 'opened' : 'is using');
  const changes = words(`${usesLeft}${uses === 0 ? '' : ' more'} ${usesLeft === 1 ? 'change' : 'changes'}`);
  return say`${actorText(open, n)} ${verb} break-glass${where}${forReason(incident)}: ${changes}${what} without votes, until ${moment(until)}`;
}

export const accessSentence = ({ grant, reason, until }: Accessing, n: Naming): Sentence =>
  say`${personText(grant, n)} has access${forReason(reason)}: ${accessScope(grant, n)}, until ${moment(until)}`;

/** For changes that the voters have not accepted yet. */
export function incidentSentence(one: Incident, n: Naming): Sentence {
  const { incident, records } = one;
  const listed = records.length > LISTED_RECORDS_MAX ? `${records.length} records` : `records ${records.join(', ')}`;
  return say`${actorText(one, n)} changed something without votes (${quoted(incident)}, ${words(listed)})`;
}
