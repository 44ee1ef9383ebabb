/** A chain without an API server, and a plugin that proposes to govern namespaces on it. */
import { expect } from 'vitest';
import type { Genesis } from '../../../../src/types/chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { genesisOf, type ChainOptions } from '../../state-machine/test-chain.ts';
import { newChain } from '../chain-fixtures.ts';
import { keyFile, newWorld, pin } from '../fake-terminal.ts';

export function begin(options: ChainOptions = {}, edit = (_genesis: Genesis): object => ({})) {
  const world = newWorld();
  const genesis = genesisOf({ policies: [], ...options });
  const { chain, node } = newChain({ ...genesis, ...edit(genesis) });
  world.transport = new FakeTransport().add('https://a.example', node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, ['https://a.example']);
  const propose = (line: string, subject = 'govern') =>
    world.run(
      'propose',
      subject,
      ...line.split(' '),
      '--yes',
      '-o=jsonpath={.proposal}',
      '--key',
      keyFile(world, 'ann of alpha'),
    );
  const decide = async (line: string, subject?: string): Promise<string> => {
    const { out, err } = await propose(line, subject);
    expect(out, err).toMatch(/^\d+$/);
    for (const { name } of genesis.orgs.slice(0, 3))
      for (const member of ['ann', 'bob'].slice(0, options.votesRequired ?? 1))
        chain.vote(name, Number(out), { member });
    chain.advance(1_000).block();
    expect(chain.state(Number(out))).toBe('EXECUTED');
    return err;
  };
  const specOf = (name: string) => chain.policies().find((policy) => policy.name === name)?.spec;
  return { world, chain, propose, decide, specOf };
}
