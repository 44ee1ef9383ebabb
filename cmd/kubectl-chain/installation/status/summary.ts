/** `status` for a person: what is protected, and what needs somebody. */
import { quantityText } from '../../../../src/files/disk-space.ts';
import { UNIT_MS } from '../../../../src/files/duration.ts';
import { placesText, ruleSentences } from '../../configuration/policies/policy-words.ts';
import { counted, missingIn, when } from '../../core/config/change-review.ts';
import { ageOf, humanDuration } from '../../core/output/age.ts';
import { hanging, labelled } from '../../core/output/prose.ts';
import { withLocalTimes } from '../../core/output/zoned-time.ts';
import { emergencyLines, ticketLines } from '../../emergency/emergencies.ts';
import { tooFewObserversLine } from '../gate/observer-assessment.ts';
import { currentGapLines } from './gaps.ts';
import type { Governance } from './governance.ts';
import { replicasText } from './replica-health.ts';
import type { StatusJson } from './status-json.ts';
import type { VolumeJson } from './volume-json.ts';

/** `isSettling`: the webhooks are so new that no observer has tested them. */
export function summary(found: StatusJson, governance: Governance, isSettling: boolean, nowMs: number): string {
  const { specs, orgs } = governance;
  const isStarting = isSoleObserverStarting(found, isSettling);
  const explained = [...found.notes, ...(isStarting ? startWarnings(found) : [])];
  const problems = [
    ...leadingWarnings(found),
    ...emergencyLines(found),
    ...missingIn(explained, found.warnings).map(withoutRepetition),
  ];
  const attention = `${counted(problems.length, 'thing')} ${problems.length === 1 ? 'needs' : 'need'} attention`;
  const rules = ruleSentences(specs, orgs);
  const heading = isStarting
    ? [
        `${found.chain} is starting, and has not tested its gate yet: kubectl chain status --wait-for healthy`,
        ...when(problems.length > 0, `${attention}:`),
      ]
    : [`${verdict(found, governance)}. ${problems.length === 0 ? 'Nothing needs attention now.' : `${attention}:`}`];
  return [
    ...heading.map((line) => hanging('', line)),
    ...problems.map((problem) => hanging('! ', withLocalTimes(problem))),
    '\n',
    labelled([
      ['Rules', ...rules, ...when(rules.length === 0, 'none yet: kubectl chain propose govern NAMESPACE')],
      ['Votes', votesText(found.openProposals, governance.awaitingMe)],
      [isOneNode(found) ? 'Node' : 'Nodes', nodesText(found, nowMs)],
      ['Setup', ...when(problems.length === 0, 'not examined here: kubectl chain check')],
      ['Notes', ...[...ticketLines(found), ...found.notes].map(withLocalTimes)],
    ]),
  ].join('');
}

const isOneNode = ({ validators, replicas }: StatusJson): boolean => validators === 1 || replicas !== undefined;

/** An observer that takes too long reports itself as late, so this state cannot hide a lasting fault. */
function isSoleObserverStarting(found: StatusJson, isSettling: boolean): boolean {
  const { clusters, health, nodes } = found;
  if (!isOneNode(found) || clusters.length > 1 || health === 'unavailable' || health === 'unprotected') return false;
  return isSettling || nodes.some(({ observerState }) => observerState === 'starting');
}

/** The warnings that only mean that the observer is starting. */
const startWarnings = ({ clusters, gaps }: StatusJson): readonly string[] => [
  ...clusters.map(({ name }) => tooFewObserversLine(name, 1, 0)),
  ...currentGapLines(gaps),
];

/** The JSON keeps the client's whole error, which names the endpoint again. */
const withoutRepetition = (warning: string): string =>
  warning.replace(/(?<= cannot be reached: )cannot reach any node \(\S+\): /, '');

/** What comes before all other warnings. */
export function leadingWarnings(found: StatusJson): readonly string[] {
  const { alarms, missing, validators, quorum, liars, replicas } = found;
  const up = validators - missing.length;
  const effect = up < quorum ? `no quorum: start at least ${quorum - up} of them` : `a quorum is ${quorum}`;
  return [
    ...alarms,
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
  if (health === 'unavailable') return `${chain} is DOWN, and can approve no change${places && ` in ${places}`}`;
  if (places === '') return `${chain} protects nothing`;
  if (health === 'unprotected') return `${chain} does NOT protect ${places} now`;
  const hasWebhook = clusters.some(({ expectedHooks }) => expectedHooks.length > 0);
  return hasWebhook ? `${chain} protects ${places}` : `${chain} has not seen a webhook that protects ${places}`;
}

function votesText(open: number, awaitingMe: number | undefined): string {
  const all = counted(open, 'open proposal');
  if (awaitingMe) return `${all}, ${awaitingMe} ${awaitingMe === 1 ? 'waits' : 'wait'} for you: kubectl chain vote`;
  if (open === 0) return 'no open proposal';
  return `${all}${awaitingMe === 0 ? ', none waits for you' : ''}: kubectl chain proposals`;
}

function nodesText({ nodes, validators, missing, quorum, engine, replicas }: StatusJson, nowMs: number): string {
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
    return `${validators - missing.length} of ${validators} ${running}, ${quorum} needed: kubectl chain status -o wide`;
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
    fullInMs === null ? `disk has ${quantityText(freeBytes)} free` : `disk lasts ${lasting(fullInMs)}`,
    ...when(lastBackup !== null, `last backup ${ageOf(lastBackup, nowMs)} ago`),
  ];
}
