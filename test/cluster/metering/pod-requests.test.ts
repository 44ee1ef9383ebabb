import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Pod } from '../../../src/kube/objects.ts';
import { podRequests } from '../../../src/observer/metering/pod-requests.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';

/** No finer than a thousandth, to which the API server rounds each request. */
const quantity = fc.oneof(
  fc.nat(64_000).map((count) => `${count}m`),
  fc
    .tuple(
      fc.nat(999),
      fc.constantFrom('', '.5', '.125'),
      fc.constantFrom('', 'k', 'M', 'G', 'Ki', 'Mi', 'Gi', 'e3', 'E2'),
    )
    .map((parts) => parts.join('')),
);
const optional = <T extends object>(fields: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
  fc.record(fields, { requiredKeys: [] });
const list = optional({ cpu: quantity, memory: quantity, 'hugepages-2Mi': quantity, 'nvidia.com/gpu': quantity });
const resources = optional({ requests: list });
const state = { resources, allocatedResources: list };
const containers = (minLength: number) =>
  fc.array(fc.tuple(optional({ resources }), fc.boolean(), fc.option(optional(state))), { minLength, maxLength: 4 });

const pod = fc
  .tuple(
    containers(1),
    containers(0),
    optional({ resources, overhead: list }),
    optional(state),
    fc.constantFrom('Infeasible', 'Deferred', null),
  )
  .map(([main, init, spec, status, reason]): Pod => {
    const statuses = (of: typeof main, prefix: string) =>
      of.flatMap(([, , own], i) =>
        own === null ? [] : { name: `${prefix}${i}`, image: '', imageID: '', ready: true, restartCount: 0, ...own },
      );
    return {
      spec: {
        ...spec,
        containers: main.map(([own], i) => ({ name: `main${i}`, ...own })),
        initContainers: init.map(([own, isSidecar], i) => ({
          name: `init${i}`,
          ...own,
          ...(isSidecar && { restartPolicy: 'Always' }),
        })),
      },
      status: {
        ...status,
        containerStatuses: statuses(main, 'main'),
        initContainerStatuses: statuses(init, 'init'),
        conditions: reason === null ? [] : [{ type: 'PodResizePending', status: 'True', reason }],
      },
    };
  });

test("our formula agrees with Kubernetes' PodRequests on 1,000 generated Pods", async () => {
  const { 'pod-requests': program } = await ensureBinaries(['pod-requests']);
  const pods = await fc.sample(pod, { numRuns: 1_000 });
  const theirs = JSON.parse(execFileSync(program, { input: JSON.stringify(pods), encoding: 'utf8' })) as object[];
  expect(theirs).toHaveLength(1_000);
  for (const [i, one] of pods.entries()) {
    const ours = Object.fromEntries([...podRequests(one)].map(([name, amount]) => [name, String(amount)]));
    expect(ours, JSON.stringify(one)).toEqual(theirs[i]);
  }
});
