/**
 * The daily commands read each key of the state only once, and ask for the keys that they are sure to need together with the read barrier. Far from the
 * node, each request that waits for another one costs a round trip. A key that is missing here is read when it is needed.
 */
import { clusterKey, KEY, orgKey } from '../../../../src/execution/state-keys.ts';
import { AMENDED_KEY } from '../../../../src/modules/amendments/state-keys.ts';
import { STEP_INS_KEY, TEAMS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import { BRAKES_KEY, PLANNED_BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';
import { openFindingsKey, scopeHistoryKey, scopePeriodKey } from '../../../../src/modules/findings/state-keys.ts';
import {
  changeUseKey,
  LIVE_PROPOSALS_KEY,
  proposalKey,
  RELEASES_KEY,
} from '../../../../src/modules/proposals/state-keys.ts';
import { RULES_KEYS } from '../../../../src/review/chain/app-version.ts';
import type { Genesis } from '../../../../src/types/chain.ts';

/** The first keys of a command. The genesis names the organisations and clusters that the chain most likely still has. */
export type ReadPlan = (genesis: Genesis) => readonly string[];

export const basicKeys: ReadPlan = ({ orgs, clusters }) => [
  ...[KEY.meta, KEY.orgs, KEY.clusters, LIVE_PROPOSALS_KEY],
  ...orgs.map(({ name }) => orgKey(name)),
  ...clusters.flatMap(({ name }) => [clusterKey(name), scopeHistoryKey(name), scopePeriodKey(name, 0)]),
];

const auditKeys: ReadPlan = (genesis) => [
  ...basicKeys(genesis),
  AMENDED_KEY,
  KEY.topics,
  ...genesis.clusters.map(({ name }) => openFindingsKey(name)),
];

/** For the review of a draft, or of these proposals. */
export const reviewKeys =
  (ids: Iterable<number> = []): ReadPlan =>
  (genesis) => [
    ...basicKeys(genesis),
    ...RULES_KEYS,
    ...[KEY.policies, KEY.topics, TEAMS_KEY, STEP_INS_KEY, RELEASES_KEY, BRAKES_KEY, PLANNED_BRAKES_KEY],
    ...[...ids].flatMap((id) => [proposalKey(id), changeUseKey(id, 0)]),
  ];

const PLANS: ReadonlyMap<string, ReadPlan> = new Map([
  ['proposals', basicKeys],
  ['show', basicKeys],
  ['audit', auditKeys],
  ['check', reviewKeys()],
  ['who-can', reviewKeys()],
]);

export interface PlannedCommand {
  readonly commandName?: string;
  readonly watch?: boolean;
  readonly follow?: boolean;
}

/** For the commands whose first keys do not depend on their arguments. One that waits for news has none. */
export const planOf = ({ commandName = '', watch, follow }: PlannedCommand): ReadPlan | undefined =>
  watch === true || follow === true ? undefined : PLANS.get(commandName);
