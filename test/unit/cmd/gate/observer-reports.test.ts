import { describe, expect, test } from 'vitest';
import { isBroken } from '../../../../cmd/kubectl-chain/installation/gate/layer.ts';
import { observerLayers } from '../../../../cmd/kubectl-chain/installation/gate/observer-layers.ts';
import {
  clusterReports,
  notAppliedLines,
  ownClusterReport,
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

const reportsOf = (reported: readonly object[]) =>
  reported.map((cluster, i) => ownClusterReport({ org: 'abcd'[i], cluster: { name: 'prod', ...cluster } } as never)!);

/** The problems of a cluster with these reports of its nodes, in the order of the observers. */
const problemsIn = (reported: readonly object[], expected: ExpectedHooks | undefined) =>
  assessObservers(record, expected, reportsOf(reported), { validators: 4, nowMs }).problems;

describe('P4 with expected hooks, a cluster is healthy only with proof', () => {
  const [LATE, FEW, UNPROVEN, ALARM] = [
    'fault observer-late',
    'fault too-few-observers',
    'fault webhook-unproven',
    'alarm not-governed',
  ];
  test.each<[string, readonly object[], readonly string[]]>([
    ['two watch, and two have no kubeconfig', [looks, looks, off, off], []],
    ['one has just started', [looks, looks, starts], []],
    ['one lost its rights', [looks, looks, looks, blind], [LATE]],
    ['two lost them', [looks, looks, blind, blind], [LATE]],
    ['only one watches', [looks, off, off, off], [FEW]],
    ['a hook does not refuse yet', [unproven, unproven, unproven], [UNPROVEN]],
    ['one alone says that it refuses', [looks, unproven, unproven], [UNPROVEN]],
    ['all have just started', [starts, starts, starts], [FEW]],
    ['all lost their rights', [blind, blind, blind, blind], [ALARM, LATE, FEW]],
    ['nobody has a kubeconfig', [off, off, off, off], [ALARM, FEW]],
    ['what they say has another form', [{ observing: 7 }, { observing: { looks: 'all', hooks: 'all' } }], [ALARM, FEW]],
    ['only one node was asked', [looks], []],
    ['only one was asked, which is blind', [blind], [ALARM, LATE, FEW]],
    ['no node serves the cluster', [], ['warning observers-unasked']],
  ])('%s', (_what, reported, expected) => {
    expect(problemsIn(reported, guard).map(({ severity, kind }) => `${severity} ${kind}`)).toEqual(expected);
  }); // prettier-ignore

  test('check and status agree if each webhook has enough witnesses, but they are not the same ones', () => {
    const both = { ...guard, hooks: [{ name: 'east' }, { name: 'west' }] } as unknown as ExpectedHooks;
    const proving = (...names: string[]) => ({
      observing: { looks: [look(false)], hooks: names.map((name) => ({ name, proven: true })) },
    });
    const reported = [proving('east'), proving('east', 'west'), proving('west')];
    expect(problemsIn(reported, both)).toEqual([]);
    expect(observerLayers(record, both, 4, reportsOf(reported)).filter(isBroken)).toEqual([]);
  });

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
    expect(judge(unproven)).toMatchObject({ problems: [], isSettling: true });
    expect(judge(looks)).toMatchObject({ problems: [], isSettling: false });
  });

  test('without the API server nothing can be checked: this is the only reported reason', () => {
    const all = ['webhooks', 'api-server', 'objects'].map((name) => ({
      name,
      secondsAgo: 70,
      late: true,
      reason: name,
    }));
    const problems = problemsIn([looks, looks, observing(false, ...all)], guard);
    expect(problems).toMatchObject([{ text: 'cluster prod is not fully observed by c: api-server: api-server' }]);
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
    const isHealthy = problemsIn(reported, expected).every(({ severity }) => severity === 'warning');
    expect(isHealthy ? 'healthy' : 'degraded').toBe(health);
  }); // prettier-ignore
});
