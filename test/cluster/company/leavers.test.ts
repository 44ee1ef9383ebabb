/** A daily job compares the members with a real LDAP server. It has only the invitation and its key, and no terminal. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { runCommand, type CommandResult } from '../../../tools/playground/run-command.ts';
import { withCompany } from '../harness/with-playground.ts';
import { PEOPLE, startSlapd, type Slapd } from './slapd.ts';

const LONG = { timeout: 180_000 };

let ldap: Slapd;
let stopLdap = async (): Promise<void> => {};
const world = withCompany({}, async () => {
  ldap = await startSlapd(at('ldap'));
  stopLdap = ldap.stop;
  for (const name of ['alice', 'bob', 'carol', 'dave']) await ldap.hire(name, `${name}@acme.example`);
  writeFileSync(at('passphrase'), 'secret\n');
  const keys = { directory: 'directory', dave: 'member', ci: 'proposer' };
  for (const [name, role] of Object.entries(keys)) {
    const files = `--out ${at(`${name}.pem`)} --passphrase-file ${at('passphrase')}`;
    await must(null, `keys generate ${name} --org acme --role ${role} ${files}`);
  }
  await decide(`-f ${at('dave.descriptor.json')} --kube-user https://login.acme.example#Dave`);
  await decide(`-f ${at('directory.descriptor.json')} -f ${at('ci.descriptor.json')}`);
  expect(await job(`kubectl-chain trust add production --genesis ${at('production.invitation.json')}`)).toMatchObject({
    code: 0,
  });
});
afterAll(() => stopLdap());

const at = (name: string): string => join(world.playground.dir, name);

async function must(who: string | null, command: string): Promise<string> {
  const { code, shown, stdout } = await world.playground.chain(who, command.split(' '));
  expect(code, `${who}$ ${command}\n${shown}`).toBe(0);
  return stdout;
}

/** For the commands that take no key. */
const read = (command: string): Promise<string> => must(null, `${command} --context=alice`);

async function decide(flags: string, voters = ['alice', 'bob']): Promise<void> {
  const proposal = (await must('alice', `propose member ${flags} --yes -o name`)).trim();
  for (const who of voters) await must(who, `approve ${proposal} --yes`);
}

/** Runs a line of the job's script, with the real program. */
function job(line: string): Promise<CommandResult> {
  const env = {
    ...ldap.env,
    KUBECONFIG: world.playground.env['KUBECONFIG'] ?? '',
    KUBECTL_CHAIN_HOME: at('job'),
    KUBECTL_CHAIN_KEY: at('directory.pem'),
    KUBECTL_CHAIN_PASSPHRASE_FILE: at('passphrase'),
  };
  const script = line.replace(/kubectl-chain(?= )/, world.playground.layout.plugin);
  return runCommand('bash', ['-euo', 'pipefail', '-c', script], { env });
}

/** The two lines of the manual. */
const sync = (base = PEOPLE): Promise<CommandResult> =>
  job(
    `ldapsearch -x -LLL -o ldif-wrap=no -H ${ldap.url} -b ${base} uid | sed -n 's/^uid: //p' > ${at('logins.txt')}
     kubectl-chain members sync -f ${at('logins.txt')} -o json`,
  );

async function leaversAfterSync(code = 0): Promise<readonly { readonly proposal?: number }[]> {
  const result = await sync();
  expect(result.code, result.shown).toBe(code);
  return (JSON.parse(result.stdout) as { leavers: [] }).leavers;
}

const leaversLayer = (): Promise<string> => read('check leavers -o jsonpath={.state}');

test(
  'the first run freezes nobody, names the pipeline as not checked, and ends the warning of check',
  LONG,
  async () => {
    expect(await leaversLayer()).toBe('missing');
    const { code, shown, stdout } = await sync();
    expect(code, shown).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ logins: 4, leavers: [], unchecked: [{ name: 'ci' }] });
    expect(await leaversLayer()).toBe('ok');
    expect(await must('alice', 'audit --operation SYNC -A -o table')).toContain('directory');
  },
);

test('a failed search freezes nobody', LONG, async () => {
  const search = `ldapsearch -x -LLL -H ${ldap.url} -b ou=nobody,dc=acme,dc=example uid`;
  for (const list of [search, `${search} 2>&1`])
    expect((await job(`${list} | kubectl-chain members sync -f -`)).stderr).toContain('CLI_LOGIN_LIST');
  expect(await read('members')).not.toContain('frozen');
});

test('a leaver is frozen, and one vote on the one proposal removes him with his user', LONG, async () => {
  await ldap.dismiss('dave');
  const leavers = await leaversAfterSync();
  expect(leavers).toEqual([{ name: 'dave', frozen: true, proposal: expect.any(Number) }]);
  expect(await leaversAfterSync()).toEqual(leavers);
  expect(await read('members')).toMatch(/dave .*\(frozen by the directory\)/);
  expect(await must('alice', 'audit members/dave --operation FREEZE -o table')).toContain('directory');
  for (const who of ['alice', 'bob']) await must(who, `approve ${leavers[0]?.proposal} --yes`);
  for (const list of ['members', 'bindings']) expect(await read(list)).not.toMatch(/dave/i);
});

test('a hostile list leaves two of the committee, and its victim votes on his own thaw', LONG, async () => {
  for (const name of ['bob', 'carol']) await ldap.dismiss(name);
  expect(await leaversAfterSync(2)).toMatchObject([
    { name: 'bob', frozen: true },
    { name: 'carol', frozen: false, problem: expect.any(String) },
  ]);
  await decide('--thaw bob', ['bob', 'alice', 'carol']);
  expect(await read('members')).not.toContain('frozen');
  expect(await must('bob', 'proposals --state OPEN -o name')).toBe('');
});
