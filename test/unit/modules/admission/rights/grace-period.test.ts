import { describe, expect, test } from 'vitest';
import { attestRequest, verifyBody } from '../../../../../src/change/index.ts';
import { APP_VERSION_NEWEST, upgradeMark } from '../../../../../src/ledger/app-version.ts';
import type { JsonObject } from '../../../../../src/types/json.ts';
import { SINCE_VERSION } from '../../../../../src/types/rules.ts';
import { context, deploymentDelete } from '../../../change/reviews.ts';
import { alone, ORGS, sha256 } from '../../../state-machine/test-chain.ts';
import { decideByAll } from '../../committee/member-keys.ts';
import { AUTHOR, Pod, SHELL, type PodRequest } from '../grants/pod.ts';
import { NEEDS_VOTES } from '../grants/shop.ts';
import { SPEC } from '../results/results.ts';

const EDITOR = 'mallory';
const DATABASE = { containers: [{ name: 'db' }], nodeName: 'one', terminationGracePeriodSeconds: 600 };

const newPod = (appVersion: number = APP_VERSION_NEWEST): Pod =>
  new Pod(alone({ appVersion, policies: [{ name: 'production', spec: SPEC }] }).ready());

function running(spec: JsonObject = DATABASE, appVersion?: number): Pod {
  const pod = newPod(appVersion);
  pod.voted(pod.creation(spec));
  return pod;
}

const within = (pod: Pod, gracePeriodSeconds: number): PodRequest => pod.deletion({ gracePeriodSeconds });

function markAsDeleted(pod: Pod, deletionGracePeriodSeconds: number): void {
  const marks = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds };
  pod.live = { ...pod.live, metadata: { ...(pod.live['metadata'] as JsonObject), ...marks } };
}

describe('P1 the approval of an ordinary deletion', () => {
  test.each([0, 1, 599, -5])('admits no grace period of %i s, and stays usable', (seconds) => {
    const pod = running();
    pod.approve(within(pod, 600));
    expect([AUTHOR, EDITOR].map((user) => pod.ask(within(pod, seconds), user))).toEqual([NEEDS_VOTES, NEEDS_VOTES]);
    expect(pod.ask(within(pod, 600), EDITOR)).toBe('apply');
  });

  test('admits the deletion of a collection, whose options the API server does not complete', () => {
    const pod = running();
    pod.approve(within(pod, 600));
    expect(pod.ask(pod.deletion(), EDITOR)).toBe('apply');
  });

  test('admits no second deletion that hurries the Pod, before or after observers have seen the first', () => {
    const pod = running();
    pod.approve(within(pod, 600));
    pod.ask(within(pod, 600));
    markAsDeleted(pod, 600);
    expect(pod.ask(within(pod, 0), EDITOR)).toBe(NEEDS_VOTES);
    pod.report();
    expect(pod.ask(within(pod, 5))).toBe(NEEDS_VOTES);
  });

  test('admits a longer period, which its proposer can still cut to the approved one', () => {
    const pod = running();
    pod.approve(within(pod, 600));
    expect(pod.ask(within(pod, 86_400), EDITOR)).toBe('apply');
    pod.report();
    markAsDeleted(pod, 86_400);
    expect(pod.ask(within(pod, 600))).toBe('repeat');
  });

  test('admits the 0 seconds that the API server gives a Pod that has ended', () => {
    const pod = running();
    pod.approve(within(pod, 600));
    pod.live = { ...pod.live, status: { phase: 'Succeeded' } };
    expect(pod.ask(within(pod, 0), EDITOR)).toBe('apply');
  });

  test('of a Pod without a Node admits no forced deletion once the Pod runs', () => {
    const pod = running({ ...DATABASE, nodeName: '' });
    pod.approve(within(pod, 0));
    pod.put(pod.update({ nodeName: 'one' }));
    expect(pod.ask(within(pod, 0), EDITOR)).toBe(NEEDS_VOTES);
  });
});

describe('P1 the approval of another grace period', () => {
  test('admits each admission request of a forced deletion, even if the Pod ends in between', () => {
    const pod = running();
    pod.approve(within(pod, 0));
    expect(pod.ask(within(pod, 0), EDITOR)).toBe('apply');
    markAsDeleted(pod, 0);
    expect(pod.ask(within(pod, 0), EDITOR)).toBe('apply');
    pod.live = { ...pod.live, status: { phase: 'Failed' } };
    expect(pod.ask(within(pod, 0), EDITOR)).toBe('apply');
  });

  test.each([
    [0, 1, 'apply'],
    [1, 0, NEEDS_VOTES],
    [60, 60, 'apply'],
    [60, 59, NEEDS_VOTES],
    [3_600, 600, NEEDS_VOTES],
  ])('of %i s answers a request for %i s with: %s', (approved, asked, outcome) => {
    const pod = running();
    pod.approve(within(pod, approved));
    expect(pod.ask(within(pod, asked), EDITOR)).toBe(outcome);
  });
});

test('P1 the rollback of a release deletes its new Pod only with the whole grace period', () => {
  const pod = newPod();
  const creation = pod.creation(DATABASE);
  pod.chain.propose('alpha', [pod.change(creation)], { body: { terms: { release: true } } });
  pod.vote(1);
  pod.ask(creation);
  pod.report();
  expect([pod.ask(within(pod, 0)), pod.ask(within(pod, 600))]).toEqual([NEEDS_VOTES, 'remove']);
});

test('the author of a throwaway Pod may force its deletion', () => {
  const pod = running({ ...DATABASE, containers: [SHELL] });
  expect(pod.ask(within(pod, 0))).toBe('discard');
});

test('a grace period makes no difference to the deletion of another kind', () => {
  const [plain, forced] = [{}, { gracePeriodSeconds: 0 }].map((options) => {
    const { request } = deploymentDelete(options);
    return attestRequest(request as JsonObject, { ...context, appVersion: APP_VERSION_NEWEST }).attestation.digest;
  });
  expect(plain?.result).toBeDefined();
  expect(forced?.result).toBe(plain?.result);
});

test('a proposer cannot state a period that the body does not show', () => {
  const pod = running();
  const { attestation, body } = pod.attested(within(pod, 5));
  expect(verifyBody(body, attestation, sha256).whole.operation).toBe('DELETE');
  const attributes = { ...attestation.attributes, gracePeriod: { asked: 5, usual: 1 } };
  expect(() => verifyBody(body, { ...attestation, attributes }, sha256)).toThrow('grace period');
});

describe('P9 an approval from before the upgrade to rules 12', () => {
  function upgraded(seconds: number): Pod {
    const pod = running(DATABASE, SINCE_VERSION.gracePeriods - 1);
    pod.approve(within(pod, seconds));
    const upgrade = {
      type: 'tombstone',
      body: upgradeMark(sha256, SINCE_VERSION.gracePeriods),
      replaces: null,
    } as const;
    expect(decideByAll(pod.chain, [upgrade], ORGS.slice(0, 3))).toBe('EXECUTED');
    pod.chain.block();
    return pod;
  }

  test('of an ordinary deletion stays usable, and no editor forces it', () => {
    const pod = upgraded(600);
    expect([pod.ask(within(pod, 0), EDITOR), pod.ask(within(pod, 600), EDITOR)]).toEqual([NEEDS_VOTES, 'apply']);
  });

  test('of a forced deletion stays usable for its proposer', () => {
    const pod = upgraded(0);
    expect([pod.ask(within(pod, 0)), pod.ask(within(pod, 0))]).toEqual(['apply', 'apply']);
  });
});
