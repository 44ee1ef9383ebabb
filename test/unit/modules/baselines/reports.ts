import { baselineProgress } from '../../../../src/modules/baselines/baseline-report.ts';
import type { BaselineObject, BaselineReportPayload } from '../../../../src/modules/baselines/types.ts';
import { committedDocuments } from '../../../../src/replica/state-document.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import type { AttestedChange } from '../../../../src/types/change.ts';
import { CLUSTER, type TestChain } from '../../state-machine/test-chain.ts';

/** The old object of a change, as an observer attests it. */
export function baseOf({
  attributes: { group, resource, namespace, name },
  commitment,
}: AttestedChange): BaselineObject {
  return {
    group,
    resource,
    namespace,
    name,
    forms: [commitment.base as Hash],
    replicas: commitment.replicas?.was ?? null,
  };
}

/** The next report of an observer. */
export function baselineReport(
  chain: TestChain,
  org: string,
  objects: readonly BaselineObject[],
  more: Partial<BaselineReportPayload> = {},
) {
  const adoption = { policy: 'production', proposal: 0, ...more };
  const { observers } = baselineProgress(committedDocuments(chain.app), CLUSTER, adoption);
  const handled = (observers.find((one) => one.org === org)?.handled ?? 0) + objects.length;
  return {
    kind: 'baseline-report',
    node: org as ValidatorId,
    cluster: CLUSTER,
    revision: '7',
    listed: 9,
    handled,
    objects,
    ...adoption,
  } as const;
}
