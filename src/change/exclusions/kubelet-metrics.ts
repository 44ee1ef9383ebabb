import { textAt } from '../json.ts';
import { celTest, fieldTest } from './cel-test.ts';
import type { Exclusion } from './exclusion.ts';

/** Whole paths: the kubelet runs commands in Pods under others, and a prefix would admit `/metrics/../run`. */
const PATHS = [
  '/metrics',
  '/metrics/cadvisor',
  '/metrics/probes',
  '/metrics/resource',
  '/metrics/slis',
  '/stats/summary',
];
/** With another port, the proxy reaches any Pod that listens on the Node's address. */
const KUBELET = '^([^:]+|(https:)?[^:]+:10250)$';

/** `node` and `path` as in `nodes/NODE/proxy/PATH`. */
export const isKubeletMetrics = (node: string, path: string): boolean =>
  PATHS.includes(path) && new RegExp(KUBELET).test(node);

export const KUBELET_METRICS: Exclusion = {
  class: 'none',
  actor: { anyone: true },
  operations: ['CONNECT'],
  group: '',
  resources: ['nodes/proxy'],
  where: {
    alternatives: [
      [
        fieldTest('is', 'path', 'after in args', PATHS),
        celTest('kubelet', `has(request.name) && request.name.matches('${KUBELET}')`),
      ],
    ],
    holds: ({ name, object }) => isKubeletMetrics(name, textAt(object ?? undefined, 'path')),
  },
  since: 5,
  reason: 'scrapes of a kubelet, which reach no Pod',
};
