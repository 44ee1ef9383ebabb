/** `status` for a person: what is protected, and what needs somebody. */
import { offered, problemLine, toPropose, type Problem } from '../../../../src/client/problems/problem.ts';
import { command, say, type Text } from '../../../../src/text/sentence.ts';
import { hanging, labelled } from '../../../../src/text/terminal.ts';
import type { Health } from './chain-health.ts';
import type { Fit } from './remedies.ts';
import { counted } from '../../../../src/codec/english.ts';
import { quantityText } from '../../../../src/files/disk-space.ts';
import { UNIT_MS } from '../../../../src/files/duration.ts';
import { placesText, ruleSentences } from '../../../../src/review/configuration/policies/policy-words.ts';
import { signersWith, whomToAsk } from '../../core/chain/who-may.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { ageOf, humanDuration } from '../../../../src/text/durations.ts';
import { isLeaver } from '../../../../src/governance/members/leavers.ts';
import { awaitsVoteOf } from '../../../../src/review/proposal/proposal.ts';
import { emergencyLines, plannedBrakeLines, ticketLines } from '../../emergency/emergencies.ts';
import type { Governance } from './governance.ts';
import { replicasText } from './replica-health.ts';
import type { StatusJson } from './status-json.ts';
import type { VolumeJson } from './volume-json.ts';

const NO_RULES = say`none yet: ${toPropose('govern NAMESPACE')}`;
const NOT_EXAMINED = say`not checked by this command: ${offered('read-gate', 'kubectl chain check')}`;
/** Those that the summary adds to the warnings. */
export const STANDING_REMEDIES = [NO_RULES, NOT_EXAMINED];

/** These only mean that the sole observer is starting, if it is. */
const WHILE_STARTING = ['too-few-observers', 'gap'];

export function summary(health: Health, governance: Governance, fit: Fit, nowMs: number): readonly string[] {
  const { found, isSettling } = health;
  const { specs, orgs } = governance;
  const isStarting = isSoleObserverStarting(found, isSettling);
  const shown = health.problems.filter(({ kind }) => !(isStarting && WHILE_STARTING.includes(kind)));
  const linesOf = (...severities: readonly Problem['severity'][]): readonly Text[] =>
    shown.filter(({ severity }) => severities.includes(severity)).map(problemLine);
  const problems = [
    ...leadingLines(health).map(fit),
    ...emergencyLines(found, governance),
    ...linesOf('fault', 'warning').map(fit),
  ];
  const attention = `${counted(problems.length, 'thing')} ${problems.length === 1 ? 'needs' : 'need'} attention`;
  const rules = ruleSentences(specs, orgs);
  const heading = isStarting
    ? [
        say`${found.chain} is starting, and has not tested its gate yet: ${command('kubectl chain status --wait-for healthy')}`,
        ...when(problems.length > 0, `${attention}:`),
      ]
    : [`${verdict(found, governance)}. ${problems.length === 0 ? 'Nothing needs attention now.' : `${attention}:`}`];
  return [
    ...heading.flatMap((line) => hanging('', line)),
    ...problems.flatMap((problem) => hanging('! ', problem)),
    '',
    ...labelled([
      ['Rules', ...rules, ...when(rules.length === 0, fit(NO_RULES))],
      ['Brakes', ...plannedBrakeLines(found)],
      ['Votes', votesText(found, governance)],
      [isOneNode(found) ? 'Node' : 'Nodes', nodesText(found, nowMs)],
      ['Setup', ...when(problems.length === 0, fit(NOT_EXAMINED))],
      ['Notes', ...[...ticketLines(found), ...linesOf('note')].map(fit)],
    ]),
  ];
}

const isOneNode = ({ validators, replicas }: StatusJson): boolean => validators === 1 || replicas !== undefined;

/** An observer that takes too long reports itself as late, so this state cannot hide a lasting fault. */
function isSoleObserverStarting(found: StatusJson, isSettling: boolean): boolean {
  const { clusters, health, nodes } = found;
  if (!isOneNode(found) || clusters.length > 1 || health === 'unavailable' || health === 'unprotected') return false;
  return isSettling || nodes.some(({ observerState }) => observerState === 'starting');
}

/** What comes before all other warnings. */
export function leadingLines({ found, problems }: Health): readonly Text[] {
  const { missing, validators, quorum, liars, replicas } = found;
  const up = validators - missing.length;
  const effect = up < quorum ? `no quorum: start at least ${quorum - up} of them` : `a quorum is ${quorum}`;
  return [
    ...problems.filter(({ severity }) => severity === 'alarm').map(problemLine),
    ...when(
      missing.length > 0 && replicas === undefined,
      `missing: ${missing.join(', ')} (${up} of ${validators} nodes are up; ${effect})`,
    ),
    ...liars.map(liarLine),
  ];
}

export const liarLine = ({ endpoint, code }: StatusJson['liars'][number]): string =>
  `${endpoint} gave an answer that failed verification [${code}]`;

function verdict({ chain, health, clusters }: StatusJson, { specs }: Governance): string {
  const places = placesText(specs.filter(({ mode }) => mode !== 'warn'));
  if (health === 'unavailable') return `${chain} is DOWN, and cannot approve changes${places && ` in ${places}`}`;
  if (places === '') return `${chain} governs nothing`;
  if (health === 'unprotected') return `${chain} does NOT govern ${places} now`;
  const hasWebhook = clusters.some(({ expectedHooks }) => expectedHooks.length > 0);
  return hasWebhook ? `${chain} governs ${places}` : `${chain} has not yet seen a webhook that governs ${places}`;
}

function votesText({ openProposals: open, health }: StatusJson, governance: Governance): Text {
  const { orgs, me, live } = governance;
  const all = open === 0 ? 'no open proposal' : counted(open, 'open proposal');
  const list = open === 0 ? '' : say`: ${command('kubectl chain proposals')}`;
  const own = orgs.find(({ name }) => name === me?.org)?.members.find(({ name }) => name === me?.member);
  if (own !== undefined && orgs.some((org) => org.name === me?.org && isLeaver(org, own.name)))
    return say`the directory no longer lists you, so your key is frozen until a vote thaws it (docs/guides/people.md); ${all}${list}`;
  if (own?.frozen === true)
    return say`your key is frozen, so you cannot sign anything (docs/guides/people.md); ${all}${list}`;
  if (me === undefined || whomToAsk(governance, signersWith(orgs, 'member')) !== undefined) return say`${all}${list}`;
  const mine = live.filter((proposal) => awaitsVoteOf(proposal, me)).length;
  if (mine === 0) return open === 0 ? all : say`${all}, none waits for you${list}`;
  const later = health === 'unavailable' ? ' when the chain is back' : '';
  return say`${counted(open, 'open proposal')}, ${mine} ${mine === 1 ? 'waits' : 'wait'} for you${later}: ${command('kubectl chain vote')}`;
}

function nodesText({ nodes, validators, missing, quorum, engine, replicas }: StatusJson, nowMs: number): Text {
  if (replicas !== undefined) {
    const versions = new Set(replicas.items.flatMap(({ version }) => version || []));
    const volume = scarcestOf(replicas.items.flatMap((one) => one.volume ?? []));
    return [
      replicasText(replicas),
      ...when(versions.size > 0, `running ${[...versions].join(', ')}`),
      ...(volume ? volumeTexts(volume, nowMs) : []),
    ].join('; ');
  }
  const answering = nodes.filter(({ reachable }) => reachable);
  const versions = [...new Set(answering.map(({ version }) => version))].join(', ');
  const running = `running ${versions}${engine.name === 'embedded' ? '' : ` on ${engine.name}`}`;
  if (validators > 1)
    return say`${validators - missing.length} of ${validators} ${running}, ${quorum} needed: ${command('kubectl chain status -o wide')}`;
  const [node] = answering;
  return [node?.ready ? running : 'not ready', ...(node?.volume ? volumeTexts(node.volume, nowMs) : [])].join('; ');
}

/** The volume that fills first, with the newest backup of any. */
function scarcestOf(volumes: readonly VolumeJson[]): VolumeJson | undefined {
  const lasts = ({ fullInMs }: VolumeJson): number => fullInMs ?? Number.MAX_VALUE;
  const [first] = volumes.toSorted((a, b) => lasts(a) - lasts(b) || a.freeBytes - b.freeBytes);
  const backups = volumes.flatMap(({ lastBackup }) => lastBackup ?? []).toSorted();
  return first && { ...first, lastBackup: backups.at(-1) ?? null };
}

function volumeTexts({ fullInMs, freeBytes, lastBackup }: VolumeJson, nowMs: number): readonly string[] {
  const lasting = (ms: number): string =>
    ms < 2 * UNIT_MS.d || ms > 730 * UNIT_MS.d ? humanDuration(ms) : `${Math.floor(ms / UNIT_MS.d)} days`;
  return [
    fullInMs === null ? `disk has ${quantityText(freeBytes)} free` : `disk full in ${lasting(fullInMs)}`,
    ...when(lastBackup !== null, `last backup ${ageOf(lastBackup, nowMs)} ago`),
  ];
}
