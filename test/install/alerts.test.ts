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
  replicas: ['', '1x30', '1x30'],
  has_quorum: ['', '1x30', '0x30'],
  replica_connected: ['replica="0"', '1x30', '1x30'],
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
  const ofAnyNode = all.filter((alert) => !/ReplicaLost|QuorumLost/.test(alert));
  const { true: ofNoNode = [], false: ofNode = [] } = Object.groupBy(ofAnyNode, (alert) =>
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

const REPLICAS = [0, 1, 2, 3];
const target = (replica: number): string =>
  `job="kubectl-chain", namespace="chain", pod="alpha-${replica}", instance="${replica}"`;

/** 30 minutes of four replicas. Replicas with the same number in `groupAt` reach each other; without one, the pod is gone. */
function replicas(groupAt: (replica: number, minute: number) => number | undefined): Record<string, string> {
  const series = REPLICAS.flatMap((own) => {
    const of = (value: (reached: readonly number[]) => number | boolean): string =>
      Array.from({ length: 31 }, (_, minute) => {
        const group = groupAt(own, minute);
        const reached = REPLICAS.filter((other) => groupAt(other, minute) === group);
        return group === undefined ? 'stale' : Number(value(reached));
      }).join(' ');
    return [
      [`up{${target(own)}}`, of(() => 1)],
      [`kubectl_chain_replicas{${target(own)}}`, of(() => 4)],
      [`kubectl_chain_has_quorum{${target(own)}}`, of((reached) => reached.length >= 3)],
      ...REPLICAS.map((other) => [
        `kubectl_chain_replica_connected{${target(own)}, replica="${other}"}`,
        of((reached) => reached.includes(other)),
      ]),
    ];
  });
  return Object.fromEntries(series) as Record<string, string>;
}

test('a rolling upgrade of replicas fires nothing, even if each pod is away for three minutes', () => {
  const series = replicas((replica, minute) => (Math.floor(minute / 3) === 4 - replica ? undefined : 0));
  const never = Object.fromEntries(Array.from({ length: 25 }, (_, minute) => [`${minute}m`, []]));
  expect(mismatches(series, 'pod', never)).toBe('');
});

test.each([
  ['is down', undefined],
  ['is cut off', 1],
])('a replica that %s is one warning', (_, group) => {
  const series = replicas((replica, minute) => (replica === 2 && minute >= 5 ? group : 0));
  const lost = ['alertname="KubectlChainReplicaLost", namespace="chain", replica="2", severity="warning"'];
  expect(mismatches(series, 'namespace, replica, severity', { '9m': [], '11m': lost, '30m': lost })).toBe('');
});

test.each([2, 4])('with %i replicas down, the lost quorum is one critical alert', (down) => {
  const series = replicas((replica, minute) => (replica < down && minute >= 5 ? undefined : 0));
  const lost = ['alertname="KubectlChainQuorumLost", namespace="chain", severity="critical"'];
  expect(mismatches(series, 'namespace, severity', { '5m': [], '7m': lost, '15m': lost })).toBe('');
});

test('replicas that were scaled away fire nothing', () => {
  const series = {
    ...replicas((_, minute) => (minute < 5 ? 0 : undefined)),
    [`up{${target(0)}}`]: '1x1600',
    [`kubectl_chain_replicas{${target(0)}}`]: '4x3 1x1600',
    [`kubectl_chain_has_quorum{${target(0)}}`]: '1x1600',
  };
  expect(mismatches(series, 'pod', { '20m': [], '24h': [], '25h20m': [] })).toBe('');
});

test('what all replicas report fires once', () => {
  const common = /findings|emergencies|observer|gap|backup|certificate/;
  const bad = Object.entries(node(false)).filter(([name]) => common.test(name));
  const series = REPLICAS.flatMap((replica) =>
    bad.map(([name, values]) => [name.replace(ALPHA, target(replica)), values]),
  );
  const alerts = 'BypassFound Emergency RatificationOverdue ObserverBlind Gap BackupOverdue CertificateEnds'.split(' ');
  const once = alerts.map((name) => `alertname="KubectlChain${name}", namespace="chain"`);
  const all = { ...replicas(() => 0), ...(Object.fromEntries(series) as Record<string, string>) };
  expect(mismatches(all, 'namespace', { '20m': once })).toBe('');
});
