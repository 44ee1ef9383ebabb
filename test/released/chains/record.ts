/** `npm run record-chain`: records the chains of the newest rules anew. */
import { APP_VERSION_NEWEST, upgradeMark } from '../../../src/ledger/app-version.ts';
import { hashOf, sha256 } from '../../unit/state-machine/test-chain.ts';
import { FROZEN } from './frozen.ts';
import { DAY_MS, EDGE, node, Recorder, versionOf, type Scene } from './recorder.ts';
import { writeRecording } from './recording.ts';
import { ADD_ONS } from './scenes/add-ons.ts';
import { CHANGES } from './scenes/changes.ts';
import { COMMITTEE } from './scenes/committee.ts';
import { ENGINE } from './scenes/engine.ts';
import { GRANTS } from './scenes/grants.ts';
import { PULL_REQUESTS } from './scenes/pull-requests.ts';
import { REASONS } from './scenes/reasons.ts';
import { LOOPS } from './scenes/loops.ts';
import { METERING } from './scenes/metering.ts';
import { OTHER_COMPANY } from './scenes/other-company.ts';
import { OVERSIGHT } from './scenes/oversight.ts';
import { OWNERS } from './scenes/owners.ts';
import { PASSKEYS } from './scenes/passkeys.ts';
import { companyWithReplicas } from './scenes/replicas.ts';
import { SAMPLES } from './scenes/samples.ts';
import { STORE } from './scenes/store.ts';
import { PLANNED_BRAKES } from './scenes/planned-brakes.ts';
import { GRACE_PERIODS } from './scenes/grace-periods.ts';
import { THROWAWAY_PODS } from './scenes/throwaway-pods.ts';

const SCENES = [
  ...CHANGES,
  ...ADD_ONS,
  ...GRANTS,
  ...OTHER_COMPANY,
  ...THROWAWAY_PODS,
  ...GRACE_PERIODS,
  ...LOOPS,
  ...PLANNED_BRAKES,
  ...PULL_REQUESTS,
  ...REASONS,
  ...COMMITTEE,
  ...OVERSIGHT,
  ...METERING,
  ...STORE,
  ...ENGINE,
  ...SAMPLES,
];

function found(appVersion: number): Recorder {
  const chain = new Recorder(appVersion);
  chain.scene = 'keys of the clusters';
  chain.ready().send({ kind: 'cluster-key', ...node('beta'), cluster: EDGE, keyId: hashOf('cluster key') });
  return chain;
}

/** Every scene that the rules in force allow; then so much time passes that proposals retire and documents expire. */
function playAll(chain: Recorder, scenes: readonly Scene[], restMs = 40 * DAY_MS): void {
  for (const { name, since, play } of scenes) {
    chain.scene = name;
    if (since <= chain.version) play(chain);
  }
  chain.scene = 'retirement';
  chain.advance(DAY_MS).block();
  const last = chain.request(chain.change()).proposal;
  for (const ms of [DAY_MS, restMs]) chain.advance(ms).block();
  chain.must(chain.app.proposal(last) ?? 'retired', 'retired');
}

/** One proposal is open and one is approved while the rules change. */
function upgrade(chain: Recorder, appVersion: number): void {
  chain.scene = `upgrade to version ${appVersion}`;
  const changes = [chain.change(), chain.change()] as const;
  const open = chain.request(changes[0]).proposal;
  chain.held(open).vote('beta', open);
  chain.approve(chain.request(changes[1]).proposal);
  const later = Array.from({ length: appVersion - chain.version }, (_, i) => chain.version + i + 1);
  chain.decide(...later.map((n) => ({ type: 'tombstone' as const, body: upgradeMark(sha256, n), replaces: null })));
  chain.vote('gamma', open);
  for (const change of changes) chain.request(change, 'ADMITTED');
  chain.must(chain.version, appVersion);
}

/** The chain begins under the last released version, and plays every scene without and with receipts. */
function newest(): Recorder {
  const chain = found(APP_VERSION_NEWEST - 1);
  upgrade(chain, APP_VERSION_NEWEST);
  playAll(chain, SCENES);
  chain.scene = 'receipts are turned on';
  chain.must(chain.app.epoch(), null);
  const params = chain.app.params();
  chain.decide({ type: 'params-put', params: { ...params, receipts: true }, replaces: versionOf(params) });
  playAll(chain, [...SCENES, ...OWNERS, ...PASSKEYS], 401 * DAY_MS);
  return chain;
}

if (FROZEN.some(({ version }) => version === APP_VERSION_NEWEST)) {
  console.error(`version ${APP_VERSION_NEWEST} of the rules is frozen: raise APP_VERSION_NEWEST for a new rule`);
  process.exit(1);
}
const chains = { version: newest(), replicas: companyWithReplicas(APP_VERSION_NEWEST) };
for (const [name, { genesis, recorded }] of Object.entries(chains)) {
  writeRecording(`${name}-${APP_VERSION_NEWEST}`, { genesis, blocks: recorded });
  console.log(`${name}-${APP_VERSION_NEWEST}: ${recorded.length} blocks`);
}
