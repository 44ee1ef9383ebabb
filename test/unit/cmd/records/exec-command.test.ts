import { beforeEach, describe, expect, test } from 'vitest';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { exec } from '../../change/reviews.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';
import { attested, newChain } from '../chain-fixtures.ts';

const command = ['sh', '-c', 'rm -rf /data\necho "done"'];
const policy = {
  clusters: ['*'],
  match: [{ operations: ['CONNECT'], resources: [{ group: '', resource: 'pods/exec' }] }],
  require: { approvals: 2 },
};
cleanUp();

let world: World;
let nodes: readonly FakeNode[];
let chain: ReturnType<typeof newChain>['chain'];
let hash: string;
beforeEach(() => {
  world = newWorld();
  const made = newChain({ published: ['alpha', 'beta', 'gamma'], policies: [{ name: 'exec', spec: policy }] });
  chain = made.chain;
  nodes = [made.node, new FakeNode(chain, 'beta'), new FakeNode(chain, 'gamma')];
  const { change, body } = attested(exec(command)['request'] as Json);
  hash = change.bodyHash;
  const { result } = chain.review(change);
  chain.held(result.proposal ?? 0);
  const transport = new FakeTransport();
  nodes.forEach((node, i) => {
    node.bodies.set(hash, body);
    node.commands.set(hash, command);
    transport.add(`https://${'abg'.charAt(i)}.example`, node);
  });
  world.transport = transport;
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
});

const vote = (...flags: readonly string[]) =>
  world.run('vote', '1', ...flags, '--yes', '--key', keyFile(world, 'bob of beta'));

describe('a kubectl exec that is voted on', () => {
  test('is shown with its command line, although the body has only a hash', async () => {
    const { code, err } = await vote('--approve');
    expect(code, err).toBe(0);
    expect(err).toContain('command:\n    - sh\n    - "-c"\n    - "rm -rf /data\\necho \\"done\\""\n');
    const shown = await world.run('show', 'proposal/1', '-o=json', '--key', keyFile(world, 'bob of beta'));
    expect((JSON.parse(shown.out) as { changes: JsonObject[] }).changes[0]?.['diff']).toContain('+ - sh');
  });

  test('P1 cannot be approved unseen if the nodes return the command line only when they are asked again', async () => {
    for (const node of nodes) {
      const answer = node.command.bind(node);
      node.commands.clear();
      node.command = (request) => answer(request).finally(() => node.commands.set(hash, command));
    }
    const refused = await vote('--approve');
    expect([refused.code, refused.err]).toEqual([1, expect.stringContaining('CLI_BODY')]);
  });

  test('needs more than one node: a dishonest one is outvoted, and with a single answer nobody can approve', async () => {
    // The voter's own node.
    nodes[1]?.commands.set(hash, ['ls']);
    const outvoted = await vote('--approve');
    expect(outvoted.err).toContain('rm -rf /data');
    nodes[0]?.commands.clear();
    const refused = await vote('--approve');
    expect(refused).toMatchObject({ code: 1, out: '' });
    expect(refused.err).toContain('command line of the request is unavailable: 1 of the 2 required nodes returned it');
    expect(refused.err).not.toMatch(/rm -rf|- ls/);
    expect((await vote('--reject')).code).toBe(0);
  });
});
