import { expect, test } from 'vitest';
import { FakeTransport } from '../../client/fake-node.ts';
import { cleanUp, newWorld, pin } from '../../cmd/fake-terminal.ts';
import { ENDPOINT, flags, Scene } from './scene.ts';

cleanUp();

test('wait names the proposal that came first, but only if its own has lost a race', async () => {
  const scene = new Scene();
  const world = newWorld();
  world.transport = new FakeTransport().add(ENDPOINT, scene.node);
  world.nowMs = () => scene.chain.nowMs;
  pin(world, scene.chain, [ENDPOINT]);
  const setTo = (value: string, user: string) => flags({ a: '1' }, { a: value }, 'flags', user);
  const [lost, withdrawn] = [scene.propose([setTo('2', 'ci')]), scene.propose([setTo('3', 'ci')])];
  scene.chain.withdraw('alpha', withdrawn);
  const first = scene.approve(scene.propose([setTo('4', 'bob')], 'beta'));
  expect(scene.apply(setTo('4', 'bob'))).toBe(true);

  const wait = (id: number) => world.run('wait', String(id), '--for=approved');
  const [loser, other] = [await wait(lost), await wait(withdrawn)];
  for (const { code, err } of [loser, other])
    expect([code, err]).toEqual([1, expect.stringContaining('CLI_WAIT_ENDED')]);
  expect(loser.err).toMatch(new RegExp(`^note: proposal/${first} by beta/ann .*configmap prod-web/flags`));
  expect(other.err).not.toContain(`proposal/${first}`);
});
