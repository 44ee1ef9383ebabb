/** After a vote or a freeze, the installed gate changes without `install` wherever the command's user may change it. */
import { expect, test } from 'vitest';
import { allFindings } from '../harness/findings.ts';
import { withCompany } from '../harness/with-playground.ts';

const HOOK_DOWN = 'failed calling webhook';
const UPDATED = 'Updated the gate';
const ADMIN_MUST = 'A cluster-admin must run';

const world = withCompany({ company: { onCall: ['bob'], mayFreeze: ['alice'] } });

/** Only Alice is cluster-admin. */
async function sign(member: string, line: string): Promise<string> {
  const { code, shown } = await world.playground.chain(member, [...line.split(' '), `--context=${member}`, '--yes']);
  expect(code, shown).toBe(0);
  return shown;
}
const propose = async (member: string, line: string) =>
  Number(/proposal\/(\d+) proposed/.exec(await sign(member, `propose ${line}`))?.[1]);
const status = async () => (await world.playground.chain(null, ['status', '--context=bob'])).shown;
const settled = () => expect.poll(status).not.toContain('chain install');

/** Carol proposes and votes. Returns what the deciding voter reads. */
async function decide(line: string, decider: string): Promise<string> {
  const id = await propose('carol', line);
  expect(await sign('carol', `approve ${id}`)).not.toContain(ADMIN_MUST);
  return sign(decider, `approve ${id}`);
}

async function writeDuringOutage(user: string, namespace: string): Promise<string> {
  await world.playground.stopNode(0);
  try {
    return (await world.playground.kubectl(user, ['create', 'configmap', 'c', '-n', namespace, '--dry-run=server']))
      .shown;
  } finally {
    await world.playground.startNode(0);
    await world.playground.chain(null, ['status', '--wait-for=healthy', '--timeout=90s']);
  }
}

test('P1: the deciding vote of an administrator closes a new namespace', async () => {
  await world.playground.chain(null, ['status', '--wait-for=healthy', '--timeout=90s']);
  expect(await decide('govern default', 'alice')).toContain(UPDATED);
  await settled();
  expect(await writeDuringOutage('alice', 'default')).toContain(HOOK_DOWN);
});

test('a voter who may not edit the gate learns who must, and status insists', async () => {
  expect(await decide('ungovern default', 'bob')).toMatch(
    /still refuse ungoverned writes.*you may not.*chain install/s,
  );
  expect(await status()).toContain(ADMIN_MUST);
  await world.playground.chain(null, ['install', '--context=alice']);
  await settled();
});

test('an open proposal raises no warning, and its withdrawal narrows the zone again', async () => {
  const id = await propose('alice', 'govern default');
  expect(await status()).not.toContain('chain install');
  expect(await sign('alice', `withdraw ${id}`)).toContain(UPDATED);
  await settled();
});

test('an exemption for outages reaches the gate, and leaves it', async () => {
  const gate = async () =>
    (await world.playground.kubectl('alice', ['get', 'validatingwebhookconfiguration/kubectl-chain', '-o=json']))
      .stdout;
  const exemption = 'exemption --serviceaccount ops:rotator -n shop';
  await decide(`${exemption} --resource configmaps --operation UPDATE --without-quorum`, 'alice');
  expect(await gate()).toContain('ops:rotator');
  await decide(`${exemption} --remove`, 'alice');
  expect(await gate()).not.toContain('ops:rotator');
  await settled();
});

test('P1: a vote lets a member repair, and a freeze ends it', async () => {
  expect(await decide('cluster --may-repair bob', 'alice')).toContain(UPDATED);
  await settled();
  expect(await writeDuringOutage('bob', 'shop')).toContain('created');
  expect(await sign('alice', 'keys freeze bob')).toContain(UPDATED);
  await settled();
  expect(await writeDuringOutage('bob', 'shop')).toContain(HOOK_DOWN);
});

test('one command stops governing, whoever casts the deciding vote', async () => {
  const waiting = sign('alice', 'propose ungovern shop --apply');
  await expect.poll(() => world.committee.liveProposals()).toHaveLength(1);
  await sign('carol', `approve ${(await world.committee.liveProposals())[0]}`);
  expect(await waiting).toContain(UPDATED);
  await settled();
  expect(await writeDuringOutage('carol', 'shop')).toContain('created');
});

test('P4: none of these updates was a finding', async () => {
  expect(await allFindings(world.committee.reader)).toEqual([]);
});
