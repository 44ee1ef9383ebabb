import { CHART } from '../chart-files.ts';
import type { NodeSpec } from '../values.ts';
import { metadataOf, NODE_LABEL, portsFrom, selectorOf, when, type KubeObject } from './parts.ts';

export const PROMETHEUS_API = 'monitoring.coreos.com/v1';
const METRICS_LABEL = { 'kubectl-chain.dev/metrics': 'true' };
const GRID_WIDTH = 24;

type Panel = Readonly<Partial<Record<'title' | 'expr' | 'also' | 'legend' | 'unit' | 'type' | 'help', string>>>;

export function monitoringObjects(node: NodeSpec): readonly KubeObject[] {
  const { enabled, alerts, dashboard } = node.values.monitoring;
  return [
    ...when(enabled, ...scraping(node)),
    ...when(alerts, alertRules(node)),
    ...when(dashboard, grafanaDashboard(node)),
  ];
}

const scraping = (node: NodeSpec): readonly KubeObject[] => [
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(node, `${node.name}-metrics`, METRICS_LABEL),
    spec: {
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      selector: selectorOf(node),
      ports: [{ name: 'metrics', port: portsFrom(node.values.port).metrics, targetPort: 'metrics' }],
    },
  },
  {
    apiVersion: PROMETHEUS_API,
    kind: 'ServiceMonitor',
    metadata: metadataOf(node, node.name, node.values.monitoring.labels),
    spec: {
      jobLabel: 'app.kubernetes.io/name',
      selector: { matchLabels: { ...selectorOf(node), ...METRICS_LABEL } },
      endpoints: [{ port: 'metrics' }],
    },
  },
];

function alertRules({ namespace, values: { monitoring } }: NodeSpec): KubeObject {
  const notScraped = {
    alert: 'KubectlChainNotScraped',
    expr: `absent(up{job="kubectl-chain", namespace="${namespace}"})`,
    for: '15m',
    labels: { severity: 'warning' },
    annotations: {
      summary: 'Prometheus finds no node of kubectl-chain',
      description:
        'No other alert can fire. Check that the pods run, and that Prometheus selects the ServiceMonitor (`monitoring.labels`).',
    },
  };
  const rules = [...(CHART.alerts as readonly object[]), ...when(monitoring.enabled, notScraped)];
  return {
    apiVersion: PROMETHEUS_API,
    kind: 'PrometheusRule',
    metadata: { name: 'kubectl-chain', namespace, labels: { ...NODE_LABEL, ...monitoring.labels } },
    spec: { groups: [{ name: 'kubectl-chain', rules }] },
  };
}

function grafanaDashboard({ namespace }: NodeSpec): KubeObject {
  const datasource = { type: 'prometheus', uid: '${source}' };
  let next = { x: 0, y: 0 };
  const panels = (CHART.panels as readonly Panel[]).map((panel, i) => {
    const { title, also = '', legend = '', unit = 'short', type = 'timeseries', help = '' } = panel;
    const gridPos = { ...next, ...(type === 'stat' ? { w: 6, h: 4 } : { w: 12, h: 7 }) };
    const { x, y, w, h } = gridPos;
    next = x + w < GRID_WIDTH ? { x: x + w, y } : { x: 0, y: y + h };
    const targets = [panel.expr, ...when(also, also)].map((expr, k) => ({
      refId: 'AB'[k],
      datasource,
      expr,
      legendFormat: legend,
    }));
    const fieldConfig = { defaults: { unit, min: 0 }, overrides: [] };
    return { id: i + 1, title, description: help, type, datasource, targets, gridPos, fieldConfig };
  });
  const dashboard = {
    title: 'kubectl-chain',
    uid: 'kubectl-chain',
    schemaVersion: 39,
    refresh: '30s',
    time: { from: 'now-3h', to: 'now' },
    panels,
    templating: { list: [{ name: 'source', label: 'Prometheus', type: 'datasource', query: 'prometheus' }] },
  };
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'kubectl-chain-dashboard', namespace, labels: { ...NODE_LABEL, grafana_dashboard: '1' } },
    data: { 'kubectl-chain.json': JSON.stringify(dashboard) },
  };
}
