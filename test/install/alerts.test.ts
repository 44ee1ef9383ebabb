import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { ensurePackages } from './machine/packages.ts';

const chart = join(import.meta.dirname, '..', '..', 'manifests', 'chart');
const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-alerts-'));
const ALPHA = 'job="kubectl-chain", namespace="chain", pod="alpha-0"';
let names: readonly string[];

interface Rendered {
  readonly kind: string;
  readonly spec: { readonly groups: readonly { readonly rules: readonly { readonly alert: string }[] }[] };
}

beforeAll(async () => {
  ensurePackages({ '/usr/bin/promtool': 'prometheus' });
  const { helm } = await ensureBinaries(['helm']);
  const values = '--set=org=alpha,monitoring.enabled=true,monitoring.alerts=true';
  const text = execFileSync(helm, ['template', chart, '--kube-version=1.36', '--namespace=chain', values], {
    encoding: 'utf8',
  });
  const objects = parseAllDocuments(text).map((document) => document.toJS() as Rendered | null);
  const { spec } = objects.find((object) => object?.kind === 'PrometheusRule')!;
  names = spec.groups.flatMap(({ rules }) => rules.map(({ alert }) => alert));
  writeFileSync(join(folder, 'rules.json'), JSON.stringify(spec));
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** What promtool says if, with one sample a minute, other alerts fire at a time than the expected ones. These are given by their `labels`. */
function mismatches(
  series: Readonly<Record<string, string>>,
  labels: string,
  firing: Readonly<Record<string, readonly string[]>>,
): string {
  const promql_expr_test = Object.entries(firing).map(([eval_time, alerts]) => ({
    eval_time,
    expr: `count by (alertname, ${labels}) (ALERTS{alertstate="firing"})`,
    exp_samples: alerts.map((alert) => ({ labels: `{${alert}}`, value: 1 })),
  }));
  const input_series = Object.entries(series).map(([name, values]) => ({ series: name, values }));
  const tests = [{ interval: '1m', input_series, promql_expr_test }];
  writeFileSync(join(folder, 'test.json'), JSON.stringify({ rule_files: ['rules.json'], tests }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', 'test.json'], {
    cwd: folder,
    encoding: 'utf8',
  });
  return status === 0 ? '' : `exit ${status}: ${stdout}${stderr}`;
}

const metrics: Readonly<Record<string, readonly [labels: string, good: string, bad: string]>> = {
  cometbft_down: ['', '0x30', '1x30'],
  halted: ['', '0x30', '1x30'],
  admission_reviews_total: ['outcome="unavailable"', '7x30', '0+1x30'],
  findings_open: ['kind="unrecorded", state="OPEN"', '0x30', '1x30'],
  observer_look_age_seconds: ['detector="gate"', '60x30', '61x30'],
  open_zone_gap: ['', '0x30', '1x30'],
  spool_records: ['', '10000x30', '10001x30'],
  data_free_bytes: ['', '1073741824x30', '1073741823x30'],
  backup_overdue_seconds: ['', '3600x30', '3601x30'],
  owed_lost_total: ['', '0x30', '1x30'],
  certificate_end_timestamp_seconds: ['certificate="api"', '2500000x30', '2400000x30'],
};

function node(isWell: boolean): Record<string, string> {
  return Object.fromEntries([
    [`up{${ALPHA}}`, isWell ? '1x30' : '0x30'],
    ...['brake', 'overdue'].map((kind) => [
      `kubectl_chain_emergencies{${ALPHA}, kind="${kind}"}`,
      isWell ? '0x30' : '1x30',
    ]),
    ...Object.entries(metrics).map(([name, [labels, good, bad]]) => [
      `kubectl_chain_${name}{${ALPHA}, ${labels}}`,
      isWell ? good : bad,
    ]),
  ]) as Record<string, string>;
}

test('no alert fires for a healthy node', () => {
  expect(mismatches(node(true), 'namespace', { '20m': [] })).toBe('');
});

test('every alert fires with the label namespace, by which an AlertmanagerConfig routes', () => {
  const all = names.map((name) => `alertname="${name}", namespace="chain"`);
  const { true: ofNoNode = [], false: ofNode = [] } = Object.groupBy(all, (alert) =>
    String(alert.includes('NotScraped')),
  );
  expect([ofNoNode.length, ofNode.length]).toEqual([1, 14]);
  expect(mismatches(node(false), 'namespace', { '20m': ofNode })).toBe('');
  const elsewhere = { 'up{job="kubectl-chain", namespace="other", pod="alpha-0"}': '1x30' };
  expect(mismatches(elsewhere, 'namespace', { '10m': [], '20m': ofNoNode })).toBe('');
});

const beta = { 'up{job="kubectl-chain", namespace="chain", pod="beta-0"}': '1x1500' };

test('a node whose target vanishes is down, for a day', () => {
  const series = { ...beta, [`up{${ALPHA}, instance="a"}`]: '1x10 stale' };
  const down = ['alertname="KubectlChainNodeDown", namespace="chain", pod="alpha-0"'];
  expect(mismatches(series, 'namespace, pod', { '14m': [], '17m': down, '23h': down, '24h30m': [] })).toBe('');
});

test('a pod that comes back with another address is not down, unless it never answers', () => {
  const replaced = (value: number): Record<string, string> => ({
    ...beta,
    [`up{${ALPHA}, instance="a"}`]: '1x10 stale',
    [`up{${ALPHA}, instance="b"}`]: `_x14 ${value}x30`,
  });
  expect(mismatches(replaced(1), 'pod', { '17m': [], '30m': [] })).toBe('');
  expect(mismatches(replaced(0), 'pod', { '17m': ['alertname="KubectlChainNodeDown", pod="alpha-0"'] })).toBe('');
});

test('nodes on hosts are told apart by their addresses', () => {
  const series = {
    'up{job="kubectl-chain", instance="a"}': '1x20',
    'up{job="kubectl-chain", instance="b"}': '0x20',
    'up{job="kubectl-chain", instance="c"}': '1 stale',
  };
  const down = ['b', 'c'].map((instance) => `alertname="KubectlChainNodeDown", instance="${instance}"`);
  expect(mismatches(series, 'instance', { '10m': down })).toBe('');
});
