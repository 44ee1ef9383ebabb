/** Grows the README's installation to 200 governed namespaces. */
import { setTimeout as sleep } from 'node:timers/promises';
import { enforcedAdoptions } from '../../../src/modules/baselines/adoption.ts';
import { baselineProgress, isClosed } from '../../../src/modules/baselines/baseline-report.ts';
import { policiesInForce } from '../../../src/review/chain/policies-in-force.ts';
import { evaluateOnState, organisations } from '../../../src/review/chain/state-documents.ts';
import { withoutMutators } from '../../../src/review/configuration/policies/cluster-wide.ts';
import { standardSpec } from '../../../src/review/configuration/policies/standard-spec.ts';
import type { ClusterId } from '../../../src/types/brand.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import { NAMESPACES } from '../../unit/governance/large-company.ts';
import type { Committee } from './committee.ts';
import type { World } from './with-playground.ts';

/** `shop` is the two hundredth. */
export const FURTHER_NAMESPACES = NAMESPACES.slice(1);
/** So many standard policies fit into one transaction. */
const POLICIES_PER_VOTE = 40;

/** Returns when the gate has been updated and observers have confirmed it. */
export async function governMany({ playground, committee }: World): Promise<void> {
  for (const name of FURTHER_NAMESPACES) {
    const { status, text } = await playground.cluster.request('/api/v1/namespaces', {
      method: 'POST',
      body: { metadata: { name } },
    });
    if (status !== 201) throw new Error(`namespace ${name}: ${status} ${text}`);
  }
  const orgs = await organisations(committee);
  for (let first = 0; first < FURTHER_NAMESPACES.length; first += POLICIES_PER_VOTE) {
    const names = FURTHER_NAMESPACES.slice(first, first + POLICIES_PER_VOTE);
    await committee.decide(
      names.map((name) => ({
        type: 'policy-put',
        name,
        spec: withoutMutators(standardSpec(name, orgs)),
        replaces: null,
      })),
    );
  }
  for (const args of [
    ['install', '--context=alice'],
    ['status', '--wait-for=healthy', '--timeout=90s'],
  ]) {
    const { code, shown } = await playground.chain(null, args);
    if (code !== 0) throw new Error(`kubectl chain ${args.join(' ')}: ${shown}`);
  }
}

/** Waits until the observer has attested the baseline of every policy. */
export async function untilAdopted(committee: Committee): Promise<void> {
  const policies = await policiesInForce(committee);
  const isAdopted = (): Promise<boolean> =>
    evaluateOnState(committee.reader, (docs) =>
      enforcedAdoptions(docs, policies)
        .map((adoption) => baselineProgress(docs, CLUSTER_NAME as ClusterId, adoption))
        .every((progress) => isClosed(progress, 1)),
    );
  while (!(await isAdopted())) await sleep(2_000);
}
