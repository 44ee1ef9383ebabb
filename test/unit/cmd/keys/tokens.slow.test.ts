import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { identityOf } from '../../../../cmd/kubectl-chain/core/chain/identity.ts';
import { openSession } from '../../../../cmd/kubectl-chain/core/chain/session.ts';
import { committeePlan } from '../../../../cmd/kubectl-chain/configuration/committee/genesis-plan.ts';
import { readRequest } from '../../../../cmd/kubectl-chain/installation/founding/exchange.ts';
import { prepareNode, requestOf } from '../../../../cmd/kubectl-chain/installation/founding/prepare.ts';
import { fetchBody } from '../../../../src/review/records/bodies.ts';
import { readPublicKey } from '../../../../cmd/kubectl-chain/core/chain/ssh-agent.ts';
import { readHomeConfig, writeHomeConfig } from '../../../../cmd/kubectl-chain/core/terminal/home.ts';
import { SESSION_LIFE_MS } from '../../../../src/client/session-key.ts';
import { readTicketRequest, ticketReply } from '../../../../src/codec/ticket-request.ts';
import type { TicketUse } from '../../../../src/modules/emergency/types.ts';
import { makeGenesis } from '../../../../src/operate/genesis-command.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { verifier } from '../../../vectors/go/verifier.ts';
import { CLUSTER } from '../../state-machine/test-chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { memberOf } from '../../modules/committee/member-keys.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { fix, issue, ticketed } from '../../modules/emergency/tickets.ts';
import { newChain, refused } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin, terminalOf } from '../fake-terminal.ts';
import { startToken } from './openssh.ts';

cleanUp();
const token = await startToken(newWorld().home);
beforeAll(() => void verifier(), 300_000);
beforeEach(() => void Object.assign(token, { messageBytesMax: 255, signatures: 0, refusals: 0 }));

const manual = readFileSync(join(import.meta.dirname, '../../../../docs/reference/evidence.md'), 'utf8');
const recipe = /```sh\n(.*?)```/s.exec(manual)?.[1] ?? 'false';

function scene(options: Parameters<typeof newChain>[0] = {}) {
  const made = newChain(options);
  const { chain } = made;
  const world = newWorld();
  world.transport = new FakeTransport().add('https://a.example', made.node);
  world.nowMs = () => chain.nowMs;
  world.env['SSH_AUTH_SOCK'] = token.socket;
  pin(world, chain, ['https://a.example']);
  const at = (name: string): string => join(world.home, name);
  const run = async (...args: readonly string[]) => {
    const ran = await world.run(...args);
    expect(ran.code, ran.err).toBe(0);
    return ran;
  };
  const proposeZoe = async (file: string) => {
    await run('keys', 'import', 'zoe', '--org=beta', '--ssh', file);
    return world.run(
      'propose',
      'member',
      '-f',
      at('chain/keys/zoe.descriptor.json'),
      '--yes',
      '--key',
      keyFile(world, 'ann of beta'),
    );
  };
  const addZoe = async (file: string): Promise<void> => {
    expect(await proposeZoe(file)).toMatchObject({ code: 0 });
    for (const org of ['alpha', 'beta', 'gamma']) chain.vote(org, 1);
    Object.assign(token, { signatures: 0, refusals: 0 });
  };
  const lastRecord = (): string => String(chain.blocks.at(-1)?.txs[0]?.leaf);
  return { made, chain, world, at, run, proposeZoe, addZoe, lastRecord };
}

describe.each(['ed25519', 'ecdsa', 'ed25519-sk', 'ecdsa-sk'])('an %s key that signs at most 255 bytes', (type) => {
  test('becomes a member and votes; ssh-keygen and a verifier in Go accept the evidence', async () => {
    const { made, chain, world, at, run, addZoe, lastRecord } = scene();
    await addZoe(token.newKey(type));
    const { change } = refused(made, 'v1', 'v2');
    const { err } = await run('approve', '2', '--yes');
    expect(err.includes('Touch your security key to sign the ballot')).toBe(type.endsWith('-sk'));
    expect(token.signatures).toBe(2);
    await run('export', lastRecord(), '--out', at('ballot'));
    chain.vote('gamma', 2);
    await run('export', String(chain.review(change).leaf), '--approvals', '--out', at('change'));
    for (const bundle of [at('ballot'), at('change')]) {
      const { out } = await run('verify', '--bundle', bundle, '--offline', '-o=json');
      const other = execFileSync(verifier(), [chain.app.genesisHash, bundle]).toString();
      const approval = bundle === at('change') && { approval: { approvers: ['beta/zoe', 'gamma/ann'] } };
      for (const found of [out, other])
        expect(JSON.parse(found), found).toMatchObject({ outcome: 'MATCH', ...approval });
    }

    const byManual = () =>
      spawnSync('sh', ['-ec', recipe], {
        cwd: world.home,
        env: { PATH: '/usr/bin', BUNDLE: 'ballot' },
        encoding: 'utf8',
      });
    expect(byManual().stdout).toContain('Good "kubectl-chain" signature');
    const statement = at('ballot/statement.json');
    writeFileSync(statement, readFileSync(statement, 'utf8').replace('.ballot.', '.ballet.'));
    expect(byManual().stderr).toContain('incorrect signature');
  });

  test('replaces a key file, uses a ticket, proposes, opens break-glass, is replaced, and freezes its successor', async () => {
    const { chain, world, at, run } = scene(ticketed({ hooks: 1 }).genesis);
    expect(decide(chain, [issue()])).toBe('EXECUTED');
    mkdirSync(at('chain/keys'));
    copyFileSync(keyFile(world, 'ann of alpha'), at('chain/keys/ann.pem'));
    world.env['KUBECTL_CHAIN_KEY'] = 'ann';
    const first = token.newKey(type);
    await run('keys', 'rotate', '--ssh', first, '--yes');
    expect(readdirSync(at('chain/keys')).sort()).toEqual(['ann.descriptor.json', 'ann.pem.previous', 'ann.pub']);
    expect((await world.run('keys', 'rotate', '--ssh', first, '--yes')).err).toContain('you already sign with');

    const { kubectl } = world;
    const asked: unknown[] = [];
    world.kubectl = (args) => {
      asked.push(readTicketRequest(args[args.indexOf('configmap') + 1] ?? ''));
      const reply = ticketReply({ org: 'alpha' as OrgId, timeMs: chain.nowMs, word: 'has', text: '1.1' });
      return { code: 0, stdout: new Uint8Array(), stderr: `Warning: ${reply}\n` };
    };
    await run('breakglass', 'use', '--yes');
    world.kubectl = kubectl;
    const attestation = { ...fix(), keyId: chain.app.clusterKeyId(CLUSTER)!, admissionUid: 'review' };
    const record = (more: object): string =>
      chain.verdict({
        kind: 'mutation',
        node: 'alpha' as ValidatorId,
        attestation,
        ticket: { ...(asked[1] as TicketUse), ...more },
      });
    expect([record({ number: 2 }), record({})]).toEqual(['GOVERNANCE_TICKET', 'ADMITTED GOVERNANCE_BREAK_GLASS']);

    await run('propose', 'member', '--delete', 'alpha/eve', '--yes');
    await run('breakglass', 'open', 'deploy/web', '-n=prod-web', '--incident=INC-7', '--yes');
    const second = token.newKey(type);
    await run('keys', 'rotate', '--ssh', second, '--yes');
    await run('keys', 'freeze', '--key', at('chain/keys/ann.pub.previous'), '--yes');
    expect(memberOf(chain, 'alpha', 'ann')).toMatchObject({ key: readPublicKey(second).publicKey, frozen: true });
  });
});

test('a founder with a FIDO key is in the genesis', async () => {
  const { world, at, run } = scene();
  const file = token.newKey('ecdsa-sk', '-O', 'application=ssh:production');
  await run('keys', 'import', 'zoe', '--org=acme', '--ssh', file);
  const options = { me: 'zoe', address: 'acme.example', dir: at('node'), votesRequired: '1' };
  writeFileSync(at('request.json'), requestOf(await prepareNode(terminalOf(world), 'acme', options)));
  writeFileSync(at('node.json'), readRequest(at('request.json')).line);
  writeFileSync(at('plan.yaml'), committeePlan(['acme'], '2026-01-01T00:00:00Z'));
  const { bytes } = await makeGenesis(at('plan.yaml'), [at('node.json')]);
  expect(Buffer.from(bytes).toString()).toContain(readPublicKey(file).publicKey);
});

test('one touch serves all reads of a command until its session ends, and so does one refusal', async () => {
  const { made, chain, world, run, addZoe } = scene();
  await addZoe(token.newKey('ed25519-sk'));
  const { change } = refused(made, 'v1', 'v2');
  const session = await openSession(terminalOf(world), {});
  const identity = await identityOf(session, {});
  const read = () => fetchBody(session, identity, change);
  await Promise.all([read(), read(), read()]);
  await read();
  expect(token.signatures).toBe(1);

  chain.advance(SESSION_LIFE_MS).block();
  token.messageBytesMax = 0;
  for (const _ of [1, 2]) await expect(read()).rejects.toThrow('refused to sign');
  token.messageBytesMax = 255;
  chain.advance(60_000).block();
  await read();
  expect(token).toMatchObject({ signatures: 2, refusals: 1 });

  await run('keys', 'freeze', '--yes');
  await expect(read()).rejects.toThrow('is frozen');
});

test('P9: an Ed25519 key whose agent signs whole messages leaves the same evidence as before', async () => {
  const { made, at, run, addZoe, lastRecord } = scene();
  token.messageBytesMax = Infinity;
  await addZoe(token.newKey('ed25519'));
  refused(made, 'v1', 'v2');
  await run('approve', '2', '--yes');
  await run('export', lastRecord(), '--out', at('ballot'));
  expect(readdirSync(at('ballot')).filter((name) => name.includes('signer'))).toEqual(['signer.pem']);
});

test('a FIDO key that needs no touch is refused before anybody votes on it', async () => {
  const file = token.newKey('ed25519-sk', '-O', 'no-touch-required');
  const { err } = await scene().world.run('keys', 'import', 'zoe', '--org=beta', '--ssh', file);
  expect(err).toContain('without -O no-touch-required');
});

test('a rotation can be run again and moves the default key, but the key of another member is no finished rotation', async () => {
  const { world, at, run } = scene();
  const rotate = ['keys', 'rotate', '--ssh', token.newKey('ecdsa'), '--yes'];
  const old = keyFile(world, 'ann of beta');
  await run(...rotate, '--key', old);
  writeHomeConfig(at('chain'), { ...readHomeConfig(at('chain')), defaultKey: old });
  await run(...rotate);
  expect((await run('whoami')).out).toMatch(/beta\/ann .* ssh-agent:/);
  expect((await world.run(...rotate, '--key', keyFile(world, 'a stranger'))).err).toContain('CLI_KEY_FOREIGN');
});

test('the proposer of tickets is warned if a FIDO signature leaves too little room for the names of organisations', async () => {
  const { world, run } = scene({ hooks: 2, orgs: ['a'.repeat(35), 'b'.repeat(40), 'alpha', 'beta'] });
  const warns = async (key: string): Promise<boolean> =>
    (await run('breakglass', 'tickets', 'deploy', '-n=prod-web', '--dry-run', '--key', key)).err.includes('unusable');
  const [old, file] = [keyFile(world, 'ann of alpha'), token.newKey('ed25519-sk')];
  expect(await warns(old)).toBe(false);
  await run('keys', 'rotate', '--ssh', file, '--yes', '--key', old);
  expect(await warns(file)).toBe(true);
});
