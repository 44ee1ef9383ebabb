import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { parse } from 'yaml';
import { brokerMetrics } from '../../src/broker/metrics.ts';
import { registry } from '../../src/errors/registry.ts';
import { etcdApiMetrics } from '../../src/etcd/server/metrics.ts';
import { createMetrics } from '../../src/replica/metrics.ts';
import { ROOT } from '../playground/paths.ts';
import { commandsPage } from './commands.ts';
import { code, page, table } from './markdown.ts';
import { storeWritesPage } from './store-writes.ts';

/** Stands for a field of a payload, whatever a message does with it: its members and the results of its methods are the same placeholder. */
function placeholder(name: string): unknown {
  const text = (): string => `‹${name}›`;
  const self: unknown = new Proxy(text, {
    get: (_, key) => (key === Symbol.toPrimitive || key === 'toJSON' ? text : self),
    apply: () => self,
  });
  return self;
}

function errorsPage(): string {
  const payload = new Proxy({}, { get: (_, name) => placeholder(String(name)) }) as never;
  const rows = Object.entries(registry)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { message, remedy }]) => [code(name), `${message(payload)}`.replaceAll('NaN', '‹number›'), remedy]);
  return page(
    'Errors',
    'Every code in messages, logs and records. A code never changes its meaning; its text may. Without a code, see [Troubleshooting](../operate/troubleshooting.md).',
    table(['code', 'message', 'what to do'], rows),
  );
}

interface Metric {
  readonly name: string;
  readonly type: unknown;
  readonly help: string;
  readonly labelNames?: readonly string[];
}

interface Alert {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: { readonly severity: string };
}

function metricsPage(): string {
  const all: readonly Metric[] = [
    createMetrics(),
    brokerMetrics({ instances: [], bindings: [], unrecorded: [] }),
    etcdApiMetrics(new Registry(), () => 0),
  ].flatMap((one) => one.registry.getMetricsAsArray());
  const metrics = all
    .filter(({ name }) => name.startsWith('kubectl_chain_'))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, type, help, labelNames = [] }) => [code(name), String(type), labelNames.map(code).join(', '), help]);
  const alerts = (parse(readFileSync(join(ROOT, 'manifests/chart/files/alerts.yaml'), 'utf8')) as Alert[]).map(
    (rule) => [code(rule.alert), rule.labels.severity, code(rule.expr), rule.for ?? ''],
  );
  return page(
    'Metrics and alerts',
    '[Running a node](../operate/monitoring.md#metrics-and-alerts) says how to collect them. A node also has the usual metrics `process_*` and `nodejs_*`. `kubectl_chain_broker_*` are those of the [broker](../optional/broker.md).',
    table(['metric', 'type', 'labels', 'meaning'], metrics),
    '## Alerts',
    table(['alert', 'severity', 'condition', 'for'], alerts),
  );
}

/** What writes each generated page, by its path. */
export const REFERENCES: Readonly<Record<string, () => string>> = {
  'docs/reference/commands.md': commandsPage,
  'docs/reference/errors.md': errorsPage,
  'docs/reference/metrics.md': metricsPage,
  'docs/reference/store-writes.md': storeWritesPage,
};
