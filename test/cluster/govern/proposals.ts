import { beforeAll, describe, expect, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { manifest, Pipeline, TIMEOUT_MS } from '../harness/pipeline.ts';
import { reviewOf } from '../harness/review.ts';
import { govern, world } from './shared-playground.ts';

const NS = 'dead-proposals';

describe('no dead proposal asks for votes', { timeout: TIMEOUT_MS }, () => {
  let alice: Pipeline;
  const refusal = async (command: string): Promise<string> => {
    const { code, stderr } = await alice.run(command);
    expect(code, stderr).toBe(1);
    return stderr;
  };

  beforeAll(async () => {
    alice = new Pipeline(world, 'alice');
    await alice.passes(`kubectl create namespace ${NS}; kubectl create serviceaccount app -n ${NS}`);
    await govern(NS);
  }, TIMEOUT_MS);

  test('a stored change closes the proposal that it overtakes, and ends wait', async () => {
    alice.write('web.yaml', manifest('v1', 'ConfigMap', { name: 'web', namespace: NS }, { data: { v: '1' } }));
    const older = proposalIn(await alice.passes('kubectl chain propose change -f web.yaml --yes -o name 2>/dev/null'));
    const create = `kubectl create configmap web -n ${NS} --from-literal=v=2`;
    await world.committee.approve(proposalIn(await refusal(create)), ['bob', 'carol']);
    await alice.passes(create);
    expect(await refusal(`kubectl chain wait ${older} --for=approved --timeout=90s`)).toContain('is SUPERSEDED');
  });

  test('only a member reopens a rejected token, voters see why it was rejected, and it serves one user', async () => {
    const { committee } = world;
    const token = `kubectl create token app -n ${NS}`;
    const reject = async (id: number, people: readonly string[]): Promise<void> => {
      const { termsHash } = await committee.proposal(id);
      const ballot = {
        kind: 'ballot',
        proposal: id,
        sequence: 1,
        choice: 'reject',
        reason: 'what for?',
        termsHash,
      } as const;
      await Promise.all(people.map((person) => committee.submit<'ballot'>(person, ballot)));
      await committee.until(id, ({ state }) => state === 'REJECTED');
    };
    const first = proposalIn(await refusal(token));
    await reject(first, ['bob', 'carol']);
    const again = `kubectl chain propose again ${first}`;
    expect(await refusal(token)).toMatch(new RegExp(`GOVERNANCE_REJECTED.*${again}.*what for`, 's'));

    const reopened = await alice.run(`${again} --yes -o name`);
    expect(reopened.code, reopened.stderr).toBe(0);
    const second = proposalIn(reopened.stdout);
    await committee.approve(second, ['bob', 'carol']);
    const { context, heading } = await reviewOf(world.playground, 'alice', second);
    expect(context).toContainEqual(
      expect.objectContaining({
        kind: 'earlier-objection',
        proposal: first,
        text: expect.stringContaining('what for?'),
      }),
    );
    expect(heading.fields.find(({ kind }) => kind === 'caller')?.text).toContain('alice');
    await reject(proposalIn(await refusal(`${token} --context=dave`)), ['bob', 'carol']);
    await alice.passes(token);
  });
});
