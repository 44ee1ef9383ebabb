/** Events of a cluster that is kept in the store. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import { clusterKey, KEY } from '../../../src/execution/state-keys.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import type { ClusterRecord, Validator } from '../../../src/types/chain.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { terminate } from '../../../tools/control-plane/process.ts';
import { makeKeys } from '../../../tools/playground/founding.ts';
import { nodeAgents } from '../../../tools/playground/full-control-plane.ts';
import { committeeValues, writeNodeConfig } from '../../../tools/playground/node-config.ts';
import { nodeArguments, startProgram } from '../../../tools/playground/node-process.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import type { NodeState } from '../../../tools/playground/state.ts';
import { setUpStore, storeAddress, storeSection, waitForStore } from '../../../tools/playground/store.ts';
import { startApiServer } from '../harness/api-server.ts';
import { stateOf } from '../harness/findings.ts';
import { until } from '../harness/outage.ts';
import { release } from './votes.ts';
import { GOVERNED, webIn } from './workloads.ts';
import type { Year, YearEvent } from './year.ts';

const JOINER = 'omega' as OrgId;
const START_MS = 120_000;

export const committeeChange: YearEvent = {
  name: 'a fifth organisation joins, is needed for a release, serves the cluster, and leaves',
  async play(year) {
    const { playground, committee } = year;
    const { layout, state } = playground;
    const founders = state.nodes.map(({ org }) => org as OrgId);
    const joiner = await prepareJoiner(year);
    const descriptor = readFileSync(layout.org(JOINER).descriptor, 'utf8').trimEnd();
    await committee.decide([{ type: 'validator-join', descriptor, replaces: null }]);
    const process = await startProgram(joiner, false);
    try {
      await untilHandedOver(year, 1);
      await committee.decide([await withObservers(year, [...founders, JOINER])]);
      await waitForStore(layout, { ...joiner, process }, START_MS);
      await releaseWithoutOneNode(year, 'web:five');
      const apiServer = await startApiServer(playground.cluster, storeAddress(layout, joiner));
      const { text } = await apiServer.request(webIn(GOVERNED));
      await apiServer.stop();
      if (!text.includes('web:five')) throw new Error(`the API server of ${JOINER} answers ${text}`);

      const validators = await stateOf<Validator[]>(committee.reader, KEY.validators);
      const replaces = versionHash(nativeBackend.sha256, validators?.find(({ org }) => org === JOINER) as Validator);
      await committee.decide([
        await withObservers(year, founders),
        { type: 'validator-remove', org: JOINER, replaces },
      ]);
      await untilHandedOver(year, 2);
    } finally {
      await terminate(process, START_MS);
    }
    await releaseWithoutOneNode(year, 'web:four');
  },
};

/** Controllers repeat a refused write, so a year can pass although the store has refused some. */
export const noDeniedWrite: YearEvent = {
  name: 'the store has denied no write',
  async play({ playground, fault }) {
    const lines = playground.state.nodes.flatMap(({ logFile }) => readFileSync(logFile, 'utf8').split('\n'));
    for (const line of lines.filter((one) => one.includes('a write to the store was denied')))
      fault('lockOuts', (JSON.parse(line) as { reason: string }).reason);
  },
};

/** All other validators are then needed for a quorum. */
async function releaseWithoutOneNode(year: Year, image: string): Promise<void> {
  const { playground } = year;
  await playground.stopNode(3);
  await playground.waitUntilHooked();
  await release(image).play(year);
  await playground.startNode(3);
}

/** Writes the files of the new node, and restarts the others one by one with the address of its store. */
async function prepareJoiner({ playground }: Year): Promise<NodeState> {
  const { layout, cluster, state } = playground;
  const [peer = 0, api = 0, metrics = 0, webhook = 0, storeApi = 0, storePeer = 0] = await freePorts(6);
  const [files, founder] = [layout.org(JOINER), layout.org(state.nodes[0]?.org ?? '')];
  const joiner: NodeState = {
    org: JOINER,
    person: 'olga',
    ports: { peer, api, metrics, webhook },
    storePorts: { api: storeApi, peer: storePeer },
    args: nodeArguments(layout, JOINER),
    logFile: files.log,
  };
  const storeOf = (node: NodeState) => ({ store: storeSection(layout, node, [...state.nodes, joiner]) });
  await makeKeys(layout, joiner);
  copyFileSync(founder.genesis, files.genesis);
  copyFileSync(founder.observerKubeconfig, files.observerKubeconfig);
  writeNodeConfig(layout, joiner, committeeValues(joiner), {
    joining: true,
    // The joiner only observes: it belongs to no hook.
    webhook: null,
    cluster: { auditLog: cluster.auditLog, nodeAgents: nodeAgents('full') },
    ...storeOf(joiner),
  });
  await setUpStore(layout, joiner);
  for (const [index, node] of state.nodes.entries()) {
    const { config } = layout.org(node.org);
    writeFileSync(config, stringify({ ...parse(readFileSync(config, 'utf8')), ...storeOf(node) }));
    // The controllers would lose their leases without the first node. The joiner dials it.
    if (index === 0) continue;
    await playground.stopNode(index);
    await playground.startNode(index);
  }
  return joiner;
}

async function withObservers({ committee }: Year, observers: readonly OrgId[]): Promise<ConfigChange> {
  const before = (await stateOf<ClusterRecord>(committee.reader, clusterKey(CLUSTER_NAME))) as ClusterRecord;
  return {
    type: 'cluster-put',
    cluster: { ...before, observers },
    replaces: versionHash(nativeBackend.sha256, before),
  };
}

function untilHandedOver({ committee }: Year, set: number): Promise<void> {
  return until(`validator set ${set} is in force`, async () => {
    const newest = (await committee.reader.validatorSets()).at(-1);
    return newest?.n === set && newest.isHandedOver;
  });
}
