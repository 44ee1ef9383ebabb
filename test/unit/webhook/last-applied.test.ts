import { describe, expect, test } from 'vitest';
import { attestRequest } from '../../../src/change/index.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import type { ReadReview } from '../../../webhook/review/read-review.ts';
import { empty } from '../../../webhook/steps/empty.ts';
import { lastApplied } from '../../../webhook/steps/last-applied.ts';
import type { StepContext } from '../../../webhook/steps/step.ts';
import { context, type Plain } from '../change/reviews.ts';
import { deployment, keys, newChain, refused, updateRequest } from '../cmd/chain-fixtures.ts';
import { SPEC } from '../modules/admission/results/results.ts';
import { CLUSTER, type TestChain } from '../state-machine/test-chain.ts';
import { ScriptedRecords } from './fixture.ts';

const ANNOTATION = 'kubectl.kubernetes.io/last-applied-configuration';
const RECORDED = 'spooled';
const DECIDED = 'left to the chain';
const ALONE = 'WEBHOOK_LAST_APPLIED_ALONE';
const FALSE = 'WEBHOOK_LAST_APPLIED_FALSE';
const IN_USE = 'WEBHOOK_LAST_APPLIED_IN_USE';
const AUTHOR = 'ann@alpha';

function governed(more: object = {}, appVersion?: number): ReturnType<typeof newChain> {
  const policies = [{ name: 'production', spec: { ...SPEC, deployers: ['ci', AUTHOR], ...more } }];
  return newChain({ policies, ...(appVersion !== undefined && { appVersion }) });
}

/** A request for the Deployment web, whose annotation lists the whole object before, and is `value` afterwards. */
function request(user: string, value: string | undefined, image = 'v1', namespace = 'prod-web'): Plain {
  const made = updateRequest('v1', image, user, namespace) as Plain;
  made['oldObject'].metadata.annotations = { [ANNOTATION]: JSON.stringify(deployment('v1')) };
  if (value !== undefined) made['object'].metadata.annotations = { [ANNOTATION]: value };
  return made;
}

async function outcomeOf({ app }: TestChain, sent: Plain): Promise<string> {
  const { appVersion } = app.info();
  const change = attestRequest(sent, { ...context, keys, cluster: CLUSTER, appVersion });
  const ledger = { ...app, readBarrier: async () => true };
  const shared = { ledger, records: new ScriptedRecords() } as unknown as StepContext;
  const state = { review: { change } as ReadReview, deadlineMs: Infinity };
  try {
    return ((await lastApplied(state, shared)) ?? (await empty(state, shared)))?.outcome ?? DECIDED;
  } catch (error) {
    if (!isChainError(error)) throw error;
    return error.code;
  }
}

describe('P1 a write of only the annotation', () => {
  test.each([undefined, SINCE_VERSION.fewerRights])('is for deployers, under rules %s', async (appVersion) => {
    const { chain } = governed({}, appVersion);
    for (const value of ['{}', undefined])
      expect([await outcomeOf(chain, request('mallory', value)), await outcomeOf(chain, request('ci', value))]).toEqual(
        [ALONE, RECORDED],
      );
    expect(await outcomeOf(chain, request('mallory', '{}', 'v1', 'dev'))).toBe(RECORDED);
    expect(await outcomeOf(chain, { ...request('mallory', '{}'), dryRun: true })).toBe('empty');
  });

  test('is not freed by a policy that frees status reports', async () => {
    const { chain } = governed({ exclude: [{ traits: ['status-report'] }] });
    const report = { ...request('mallory', '{}'), subResource: 'status' } as Plain;
    expect(await outcomeOf(chain, report)).toBe(ALONE);
    report['object'].status = { replicas: 1 };
    expect(await outcomeOf(chain, report)).toBe(ALONE);
  });

  test('may come from Flux when it adopts the object, but only with its token', async () => {
    const { chain } = governed();
    const byName = request('system:serviceaccount:flux-system:kustomize-controller', undefined);
    const byToken = { ...byName, userInfo: { ...byName['userInfo'], uid: 'account' } };
    expect([await outcomeOf(chain, byName), await outcomeOf(chain, byToken)]).toEqual([ALONE, RECORDED]);
  });

  test.each(['dev:kustomize-controller', 'flux-test:default'])(
    'is refused to %s, which only looks like Flux',
    async (name) => {
      const sent = request(`system:serviceaccount:${name}`, undefined);
      expect(await outcomeOf(governed().chain, { ...sent, userInfo: { ...sent['userInfo'], uid: 'account' } })).toBe(
        ALONE,
      );
    },
  );

  test("is refused even to a deployer, from somebody else's proposal until its use", async () => {
    const made = governed();
    const { chain } = made;
    const annotate = (user: string) => outcomeOf(chain, request(user, '{}'));
    const { change } = refused(made, 'v1', 'v2', AUTHOR);
    expect([await annotate('ci'), await annotate(AUTHOR)]).toEqual([IN_USE, RECORDED]);
    for (const org of ['beta', 'gamma']) chain.vote(org, 1);
    expect([chain.state(1), await annotate('ci')]).toEqual(['APPROVED READY', IN_USE]);
    chain.review(change, ['alpha', 'gamma']);
    expect(await annotate('ci')).toBe(RECORDED);
  });

  test("is not held up by a stranger's proposal before somebody votes for it", async () => {
    const made = governed();
    refused(made, 'v1', 'v2', 'mallory');
    expect(await outcomeOf(made.chain, request('ci', '{}'))).toBe(RECORDED);
    made.chain.vote('beta', 1);
    expect(await outcomeOf(made.chain, request('ci', '{}'))).toBe(IN_USE);
  });

  test.each(['{', '[]'])('with the value %s is refused for a governed object', async (value) => {
    expect(await outcomeOf(governed().chain, request('ci', value))).toBe('WEBHOOK_LAST_APPLIED_MALFORMED');
    expect(await outcomeOf(governed().chain, request('ci', value, 'v1', 'dev'))).toBe(RECORDED);
  });
});

describe('P1 an annotation that comes with another change', () => {
  const honest = JSON.stringify(deployment('v2'));

  test('must be true if an editor applies an approval', async () => {
    const made = governed({ deployers: ['ci'] });
    const apply = (user: string, value: string | undefined) => outcomeOf(made.chain, request(user, value, 'v2'));
    expect(await apply(AUTHOR, undefined)).toBe(DECIDED);
    refused(made, 'v1', 'v2', AUTHOR);
    for (const org of ['beta', 'gamma']) made.chain.vote(org, 1);
    const byValue = (user: string) => Promise.all([honest, '{}', undefined].map((value) => apply(user, value)));
    expect(await byValue('mallory')).toEqual([DECIDED, FALSE, FALSE]);
    expect(await byValue(AUTHOR)).toEqual([DECIDED, FALSE, DECIDED]);
    expect(await byValue('ci')).toEqual([DECIDED, DECIDED, DECIDED]);
  });

  test('must be true if an editor changes a field that needs no votes', async () => {
    const { chain } = governed({ exclude: [{ paths: ['/spec/replicas'] }] });
    const scale = (value: string) => {
      const sent = request('mallory', value);
      sent['object'].spec.replicas = 3;
      return outcomeOf(chain, sent);
    };
    expect([await scale('{}'), await scale(`${JSON.stringify(deployment('v1'))}\n`)]).toEqual([FALSE, DECIDED]);
  });
});
