/** The plugin on the real state machine of a company whose founders are ann, bob and eve. Two of them must vote. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { foundingCommittee } from '../../../../src/operate/genesis-command.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { genesisOf, type ChainOptions } from '../../state-machine/test-chain.ts';
import { newChain } from '../chain-fixtures.ts';
import { keyFile, newWorld, pin } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';

/** `isUpgraded`: nobody has named a committee. */
export function company({ isUpgraded = false, ...options }: ChainOptions & { readonly isUpgraded?: boolean } = {}) {
  const genesis = genesisOf({ orgs: ['alpha'], votesRequired: 2, policies: [], ...options });
  const orgs = genesis.orgs.map((org) => {
    const members = org.members.map((member) => ({ ...member, roles: ['member' as const, 'operator' as const] }));
    return { ...org, members, ...(!isUpgraded && foundingCommittee(members, genesis.appVersion)) };
  });
  const { chain, node } = newChain({ ...genesis, orgs });
  const world = newWorld();
  world.transport = new FakeTransport().add(ENDPOINT, node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [ENDPOINT]);

  const run = (...words: string[]) => world.run(...words, '--key', keyFile(world, 'ann of alpha'));
  const propose = (...words: string[]) => run('propose', ...words, '--yes');

  /** Ann and bob of every organisation approve. */
  function approve(id: number): void {
    for (const { name } of orgs)
      for (const member of ['ann', 'bob']) if (chain.state(id) === 'OPEN') chain.vote(name, id, { member });
    chain.advance(1_000).block();
    expect(chain.state(id)).toBe('EXECUTED');
  }

  /** Ann proposes, and the others approve. Returns the review. */
  async function decide(...words: string[]): Promise<string> {
    const { out, err } = await propose(...words);
    const id = Number(/proposal\/(\d+) proposed/.exec(out)?.[1]);
    expect(id, err).toBeGreaterThan(0);
    approve(id);
    return err;
  }

  async function descriptor(name: string, ...flags: string[]): Promise<string> {
    const passphrase = join(world.home, 'passphrase');
    writeFileSync(passphrase, 'secret\n');
    const words = ['--org=alpha', `--passphrase-file=${passphrase}`, '-o=jsonpath={.descriptorFile}', ...flags];
    return (await world.run('keys', 'generate', name, ...words)).out.trim();
  }

  return { chain, world, run, propose, approve, decide, descriptor };
}
