import { describe, expect, test } from 'vitest';
import {
  ownClusterReport,
  clusterReports,
  notAppliedLines,
} from '../../../../cmd/kubectl-chain/installation/gate/observer-reports.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ExpectedHooks } from '../../../../src/modules/findings/types.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { assessObservers } from '../../../../cmd/kubectl-chain/installation/gate/observer-assessment.ts';

const record = { name: 'prod', uid: '', hooks: [], observers: ['a', 'b', 'c', 'd'] } as unknown as ClusterRecord;
const guard = { hooks: [{ name: 'east' }, { name: 'record' }], seen: [], sinceMs: 0 } as unknown as ExpectedHooks;
const nowMs = 60_000;

const look = (late: boolean, reason = '', secondsAgo: number | null = 70): object => ({ name: 'canaries', secondsAgo, late, reason }); // prettier-ignore
const observing = (proven: boolean, ...looks: object[]) => ({
  observing: { looks, hooks: [{ name: 'east', proven }] },
});
const looks = observing(true, look(false));
const unproven = observing(false, look(false));
const blind = observing(false, look(true, 'HTTP 403'));
const starts = observing(false, look(false, '', null));
const off = { observing: null };

/** Health of a cluster with these reports of its nodes, in the order of the observers. */
function healthOf(reported: readonly object[], expected: ExpectedHooks | undefined): readonly [string, string] {
  const reports = reported.map((cluster, i) => {
    const status = { org: 'abcd'[i], cluster: { name: 'prod', ...cluster } } as unknown as JsonObject;
    return ownClusterReport(status)!;
  });
  const { alarms, reasons, notes } = assessObservers(record, expected, reports, { validators: 4, nowMs });
  const is = alarms.length > 0 ? 'unprotected' : reasons.length > 0 ? 'degraded' : 'healthy';
  return [is, [...alarms, ...reasons, ...notes].join('\n')];
}

describe('P4 with expected hooks, a cluster is healthy only with proof', () => {
  test.each<[string, readonly object[], string, string]>([
    ['two watch, and two have no kubeconfig', [looks, looks, off, off], 'healthy', ''],
    ['one has just started', [looks, looks, starts], 'healthy', ''],
    ['one lost its rights', [looks, looks, looks, blind], 'degraded', 'not fully observed by d: canaries: HTTP 403'],
    ['two lost them', [looks, looks, blind, blind], 'degraded', 'not fully observed by c, d: canaries: HTTP 403'],
    ['only one watches', [looks, off, off, off], 'degraded', 'too few nodes that fully observe it: it needs 2, and has 1; these nodes have no kubeconfig: b, c, d'],
    ['a hook does not refuse yet', [unproven, unproven, unproven], 'degraded', 'fewer than 2 observers have seen webhook east refuse'],
    ['one alone says that it refuses', [looks, unproven, unproven], 'degraded', 'fewer than 2 observers have seen webhook east refuse'],
    ['all have just started', [starts, starts, starts], 'degraded', 'too few nodes that fully observe it: it needs 2, and has 0'],
    ['all lost their rights', [blind, blind, blind, blind], 'unprotected', '(no node has seen webhook east refuse a test request): run kubectl chain install'],
    ['nobody has a kubeconfig', [off, off, off, off], 'unprotected', 'NOT GOVERNED'],
    ['what they say has another form', [{ observing: 7 }, { observing: { looks: 'all', hooks: 'all' } }], 'unprotected', 'NOT GOVERNED'],
    ['only one node was asked', [looks], 'healthy', ''],
    ['only one was asked, which is blind', [blind], 'unprotected', 'HTTP 403'],
    ['no node serves the cluster', [], 'healthy', 'none of the nodes that were asked observes it'],
  ])('%s', (_what, reported, health, reason) => {
    expect(healthOf(reported, guard)).toEqual([health, expect.stringContaining(reason)]);
  }); // prettier-ignore

  test('a node may observe several clusters, and say what it could not apply there', () => {
    const further = { name: 'depot', observing: { ...looks.observing, notApplied: ['proposal/7: no quota'] } };
    const status = { org: 'a', cluster: { name: 'prod', ...off }, observes: [further, { name: 'shop', ...off }] };
    const reports = clusterReports(status as unknown as JsonObject);
    expect(reports.map(({ cluster, observing: reported }) => [cluster, reported?.looks.length])).toEqual([
      ['prod', undefined],
      ['depot', 1],
      ['shop', undefined],
    ]);
    expect(notAppliedLines(reports)).toEqual(['a cannot apply a release in cluster depot: proposal/7: no quota']);
  });

  test('right after the installation missing proof is no reason, but whoever waits for health waits for it', () => {
    const judge = (cluster: object): object => {
      const report = ownClusterReport({ org: 'a', cluster: { name: 'prod', ...cluster } } as unknown as JsonObject)!;
      return assessObservers(record, guard, [report], { validators: 4, nowMs: 5_000 });
    };
    expect(judge(unproven)).toMatchObject({ alarms: [], reasons: [], isSettling: true });
    expect(judge(looks)).toMatchObject({ alarms: [], reasons: [], isSettling: false });
  });

  test('without the API server nothing can be checked: this is the only reported reason', () => {
    const all = ['webhooks', 'api-server', 'objects'].map((name) => ({
      name,
      secondsAgo: 70,
      late: true,
      reason: name,
    }));
    const [, why] = healthOf([looks, looks, observing(false, ...all)], guard);
    expect(why).toBe('cluster prod is not fully observed by c: api-server: api-server');
  });
});

describe('P4 without expected hooks', () => {
  const nothing = { hooks: [], seen: [], sinceMs: 0 } as unknown as ExpectedHooks;
  test.each<[string, ExpectedHooks | undefined, readonly object[], string]>([
    ['nobody installed them: nobody need look', undefined, [blind, off], 'healthy'],
    ['the committee accepted that they are gone', nothing, [blind, { ...off, askedSinceMs: 1 }], 'healthy'],
    ['they ask the nodes, and nobody sees them', undefined, [blind, { ...off, askedSinceMs: 1 }], 'degraded'],
    ['they ask the nodes since a moment ago', undefined, [blind, { ...off, askedSinceMs: nowMs - 5_000 }], 'healthy'],
    ['too few observers have seen them', { ...nothing, seen: [{}] } as unknown as ExpectedHooks, [looks, blind, blind], 'degraded'],
  ])('%s', (_what, expected, reported, health) => {
    expect(healthOf(reported, expected)[0]).toBe(health);
  }); // prettier-ignore
});
