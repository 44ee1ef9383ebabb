/** Cases that have failed once. They are written out, because each change of the drawing alters what a seed means. */
import type { Case } from './cases.ts';

const DEBUG = [{ name: 'DEBUG', value: '1' }];

/** From public bug reports. `brief.test.ts` plays them. */
export const REPORTED_CASES: readonly Case[] = [
  {
    name: 'binding-with-empty-group',
    author: 'alice',
    kind: 'role',
    history: [],
    changes: [
      {
        way: '--apply',
        step: {
          tool: 'helm',
          fields: { subjects: [{ kind: 'ServiceAccount', name: 'reader', namespace: 'default', apiGroup: '' }] },
        },
      },
    ],
  },
  {
    name: 'export-goes-stale',
    author: 'bob',
    kind: 'deployment',
    history: [{ tool: 'apply', fields: {} }],
    changes: [
      { way: '--apply', hasStatusWrite: true, step: { tool: 'apply', isExported: true, fields: { image: 'web:2' } } },
    ],
  },
  {
    name: 'kuberc-applies-server-side',
    author: 'carol',
    kind: 'deployment',
    history: [{ tool: 'apply', fields: { env: DEBUG } }],
    changes: [{ way: 'propose', step: { tool: 'apply', kuberc: ['--server-side'], fields: { image: 'web:2' } } }],
  },
  {
    name: 'migration-removes-variable',
    author: 'bob',
    kind: 'deployment',
    history: [{ tool: 'apply', fields: { env: DEBUG } }],
    changes: [
      {
        way: '--apply',
        step: { tool: 'apply', flags: ['--server-side', '--force-conflicts'], fields: { image: 'web:2' } },
      },
    ],
  },
];

/** Those that the drawing has found, without their needless steps. */
export const FOUND_CASES: readonly Case[] = [
  {
    name: 'helm-3-adopts-custom-resource',
    author: 'bob',
    kind: 'custom',
    history: [{ tool: 'create', fields: {} }],
    changes: [{ way: 'propose', step: { tool: 'helm', flags: ['--take-ownership'], fields: { zones: ['a'] } } }],
  },
  {
    name: 'helm-3-adopts-with-null',
    author: 'bob',
    kind: 'custom',
    history: [{ tool: 'create', fields: { replicas: 0 } }],
    changes: [
      {
        way: '--apply',
        step: { tool: 'helm', flags: ['--take-ownership'], fields: { replicas: null, settings: { a: { b: null } } } },
      },
    ],
  },
  {
    name: 'helm-4-adopts-with-conflict',
    author: 'carol',
    kind: 'role',
    history: [{ tool: 'apply', fields: {} }],
    changes: [{ way: '--apply', step: { tool: 'helm4', flags: ['--take-ownership'], fields: { rules: [] } } }],
  },
  {
    name: 'migration-only-removes-key',
    author: 'alice',
    kind: 'configMap',
    history: [{ tool: 'apply', fields: { binaryData: { logo: 'AAEC' } } }],
    changes: [{ way: '--apply', step: { tool: 'apply', flags: ['--server-side'], fields: {} } }],
  },
  {
    name: 'unchanged-file-takes-ownership',
    author: 'bob',
    kind: 'deployment',
    history: [{ tool: 'create', fields: { env: DEBUG } }],
    changes: [
      { way: '--apply', step: { tool: 'apply', fields: { env: DEBUG } } },
      { way: '--apply', step: { tool: 'apply', fields: {} } },
    ],
  },
  {
    name: 'null-value-in-new-config-map',
    author: 'carol',
    kind: 'configMap',
    history: [],
    changes: [{ way: 'propose', step: { tool: 'apply', fields: { data: { tea: '3', milk: null } } } }],
  },
  {
    name: 'null-labels-of-custom-resource',
    author: 'alice',
    kind: 'custom',
    history: [],
    changes: [
      { way: '--apply', step: { tool: 'apply', flags: ['--server-side'], fields: { labels: null, annotations: {} } } },
    ],
  },
  {
    name: 'empty-address-of-service',
    author: 'bob',
    kind: 'service',
    history: [],
    changes: [{ way: 'propose', step: { tool: 'apply', flags: ['--server-side'], fields: { clusterIP: '' } } }],
  },
  {
    name: 'empty-node-port-in-chart',
    author: 'carol',
    kind: 'service',
    history: [{ tool: 'helm4', fields: {} }],
    changes: [
      {
        way: '--apply',
        step: { tool: 'helm4', fields: { type: 'NodePort', ports: [{ name: 'http', port: 80, nodePort: null }] } },
      },
    ],
  },
  {
    name: 'helm-3-adds-udp-to-port',
    author: 'alice',
    kind: 'service',
    history: [{ tool: 'helm', fields: {} }],
    changes: [
      {
        way: '--apply',
        step: {
          tool: 'helm',
          fields: {
            ports: [
              { name: 'http', port: 80 },
              { name: 'quic', port: 80, protocol: 'UDP' },
            ],
          },
        },
      },
    ],
  },
  {
    name: 'export-of-helm-object-goes-stale',
    author: 'bob',
    kind: 'custom',
    history: [{ tool: 'helm', fields: {} }],
    changes: [
      { way: 'propose', hasStatusWrite: true, step: { tool: 'apply', isExported: true, fields: { zones: ['z'] } } },
    ],
  },
  {
    name: 'only-kubectl-removes-label',
    author: 'carol',
    kind: 'configMap',
    history: [
      { tool: 'helm', fields: {} },
      { tool: 'by hand', args: ['label', 'configmap', 'NAME', 'team=ops'] },
    ],
    changes: [{ way: 'propose', step: { tool: 'apply', fields: { labels: null } } }],
  },
  {
    name: 'unchanged-role-has-no-annotation',
    author: 'bob',
    kind: 'role',
    history: [{ tool: 'helm', fields: {} }],
    changes: [
      {
        way: 'propose',
        step: { tool: 'apply', isExported: true, fields: { subjects: [{ kind: 'Group', name: 'ops' }] } },
      },
    ],
  },
];
