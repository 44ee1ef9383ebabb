/** From the arguments of `breakglass open` and the state to what the member signs. Everything that the chain would refuse fails here, before any prompt. */
import { canonicalText } from '../../../src/codec/index.ts';
import { shellWord } from '../../../src/errors/shell-word.ts';
import { scopeProblem, USUAL_RESOURCES } from '../../../src/governance/emergency.ts';
import { breakGlassOf } from '../../../src/modules/emergency/holders.ts';
import {
  limitsOf,
  openingObstacle,
  runningIncident,
  UNRATIFIED_MAX,
  waitingIncidents,
  type Incident,
} from '../../../src/modules/emergency/incident.ts';
import { refusal } from '../../../src/modules/emergency/opening.ts';
import type { BreakGlass, BreakGlassPayload, Holder, Scope } from '../../../src/modules/emergency/types.ts';
import { readProposal } from '../../../src/modules/proposals/proposals.ts';
import {
  EMERGENCY_MS_MAX,
  INCIDENT_MS_MAX,
  INCIDENT_USES_MAX,
  SCOPE_ENTRIES_MAX,
  SCOPE_LIST_MAX,
} from '../../../src/schema/limits.ts';
import type { ClusterId } from '../../../src/types/brand.ts';
import type { Identity } from '../core/chain/identity.ts';
import { durationOption, type Session } from '../core/chain/session.ts';
import { evaluateOnState } from '../../../src/review/chain/state-documents.ts';
import { scopesOf } from '../../../src/review/cluster/scope.ts';
import { when } from '../../../src/review/configuration/change-review.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { countOption } from '../core/terminal/count-option.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { holderFor, keptScopes, unreachedWarnings } from './break-glass-holder.ts';
import { incidentOption } from './incident.ts';

const USES_OF_NAMED_TYPES = 3;
const USES_OF_NAMESPACE = 20;

export interface BreakGlassOptions extends SigningOptions {
  readonly namespace?: readonly string[];
  readonly incident?: string;
  readonly for?: string;
  readonly uses?: string;
}

type Opening = NonNullable<BreakGlassPayload['open']>;
type Asked = Pick<Opening, 'match' | 'incident' | 'forMs' | 'uses'>;

/** Throws CLI_USAGE. */
export function askedOpening(words: readonly string[], options: BreakGlassOptions): Asked {
  const { namespace = [] } = options;
  const isUsual = words.length === 0;
  if (isUsual && namespace.length === 0)
    throw usageError('specify the namespace: kubectl chain breakglass open -n NAMESPACE --incident ID');
  if (words.length > SCOPE_ENTRIES_MAX || namespace.length > SCOPE_LIST_MAX)
    throw usageError(`specify at most ${SCOPE_ENTRIES_MAX} types or objects, and ${SCOPE_LIST_MAX} namespaces`);
  const match = scopesOf(words, options.namespace).map((scope) => ({ resources: USUAL_RESOURCES, ...scope }));
  const problem = scopeProblem(match);
  if (problem !== undefined) throw usageError(`break-glass: ${problem}`);
  const incident = incidentOption('--incident', options.incident);
  const forMs = durationOption('--for', options.for, EMERGENCY_MS_MAX);
  if (forMs < 1 || forMs > INCIDENT_MS_MAX)
    throw usageError(`--for ${options.for}: must be more than 0s, and at most 4h`);
  const uses =
    countOption('--uses', options.uses, INCIDENT_USES_MAX) ?? (isUsual ? USES_OF_NAMESPACE : USES_OF_NAMED_TYPES);
  return { match, incident, forMs, uses };
}

/** Throws CLI_USAGE, GOVERNANCE_BREAK_GLASS_REFUSED. */
export async function planOpening(
  { reader }: Session,
  { org, member }: Identity,
  asked: Asked & { readonly cluster: ClusterId },
  options: BreakGlassOptions,
): Promise<{ readonly holder: Holder; readonly open: Opening; readonly warnings: readonly string[] }> {
  const nowMs = reader.requestTimeMs();
  const { holder, glass, running, vote, match, unreached } = await evaluateOnState(reader, (docs) => {
    const whose = holderFor(docs, { org, member: member.name }, asked);
    const own = breakGlassOf(docs, whose);
    const found = runningIncident(docs, whose, { ...asked, member: member.name }, nowMs);
    const waiting = own.unratified.find(({ id }) => id === found?.id);
    return {
      holder: whose,
      glass: own,
      running: found,
      vote: waiting && readProposal(docs, waiting.proposal),
      match: own.open === null ? [] : keptScopes(docs, own.open),
      unreached: unreachedWarnings(docs, asked),
    };
  });
  const reason = refusalReason(glass, running, member.name, asked);
  if (reason !== undefined) throw refusal(holder, reason);
  const warnings = [
    ...unreached,
    ...waitingWarnings(glass, running, asked.incident),
    ...when(
      (vote?.votes.length ?? 0) > 0,
      `this ends proposal/${vote?.id}, so members who have already voted on it must vote again on the whole incident`,
    ),
  ];
  if (running === undefined) return { holder, open: asked, warnings };

  // A default never takes away what is left.
  const { usesLeft = 0, untilMs = nowMs } = glass.open ?? {};
  const uses = Math.max(asked.uses, options.uses === undefined ? usesLeft : 0);
  const forMs = Math.max(asked.forMs, options.for === undefined ? untilMs - nowMs : 0);
  const limits = limitsOf(running.total);
  const open = {
    ...asked,
    match: widened(match, asked.match),
    uses: Math.min(uses, limits.uses),
    forMs: Math.min(forMs, limits.untilMs - nowMs, INCIDENT_MS_MAX),
    continues: running.id,
  };
  const limit = `you get less than you asked for, because an incident is limited to ${INCIDENT_USES_MAX} changes within 4h of its start`;
  return { holder, open, warnings: [...when(open.uses < uses || open.forMs < forMs, limit), ...warnings] };
}

function refusalReason(
  glass: BreakGlass,
  running: Incident | undefined,
  member: string,
  asked: Opening,
): string | undefined {
  const { open } = glass;
  if (open?.total && open.member === member && open.cluster === asked.cluster && open.incident !== asked.incident)
    return `you already have break-glass open for another incident; to widen or extend it, use --incident ${shellWord(open.incident)}`;
  const isAtLimit = running !== undefined && limitsOf(running.total).uses <= 0;
  const obstacle = openingObstacle(glass, member, isAtLimit ? undefined : running?.id);
  if (obstacle !== undefined) return `${obstacle.reason}: ${obstacle.command}`;
  if (!isAtLimit) return undefined;
  return `${asked.incident} has reached the limit of ${INCIDENT_USES_MAX} changes; use a different --incident to start a new incident, which is ratified separately`;
}

function waitingWarnings(glass: BreakGlass, running: Incident | undefined, incident: string): readonly string[] {
  const waiting = waitingIncidents(glass).filter(({ id }) => id !== running?.id);
  return [
    ...when(
      running === undefined && waiting.some((one) => one.incident === incident),
      `the earlier break-glass for ${incident} cannot be continued, so this one must be ratified separately`,
    ),
    ...when(
      waiting.length === UNRATIFIED_MAX - 1,
      `at most ${UNRATIFIED_MAX} incidents may wait for ratification, and this one reaches that limit. Before you can open another, the other voters must run: kubectl chain approve ${waiting[0]?.proposal}`,
    ),
  ];
}

function widened(open: readonly Scope[], added: readonly Scope[]): readonly Scope[] {
  const scopes = [...new Map([...open, ...added].map((scope) => [canonicalText(scope), scope])).values()];
  if (scopes.length <= SCOPE_ENTRIES_MAX) return scopes;
  throw usageError(
    `break-glass covers at most ${SCOPE_ENTRIES_MAX} types or objects at a time; close it first, and then repeat this command: kubectl chain breakglass close`,
  );
}
