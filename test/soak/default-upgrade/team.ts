/** What the new rules are for, by the guides: Bob and Carol get the namespace `pay`, and Bob votes there from his telephone. */
import { join } from 'node:path';
import { expect } from 'vitest';
import { commandsOf } from '../../install/default/readme.ts';
import type { Site } from '../../install/outages.ts';
import type { People } from '../../install/people.ts';
import { decide, manifest, proposalIn } from './work.ts';

const PAGE = 'https://vote.acme.example';
const TELEPHONE = join(import.meta.dirname, '..', '..', 'install', 'default', 'telephone.ts');

const guides = {
  ...commandsOf('Give a team its namespace', ['team', 'owner'], 'docs/guides/teams.md'),
  // The machine has no Ingress for `checkPage`, and the last two commands are for a host.
  ...commandsOf('Set it up', ['start', 'register', 'allow', 'checkPage', 'hostKey', 'hostPage'], 'docs/guides/page.md'),
};

export async function giveNamespace(people: People): Promise<void> {
  await people.must('alice', 'kubectl create namespace pay');
  await decide(people, guides.team.replace('ian,joy,kim', 'bob,carol'));
  await decide(people, guides.owner.replace('ian@', 'bob@'));
  expect(await people.must('bob', 'kubectl chain who-can pay')).toContain('team pay');
}

async function telephone({ machine, people }: Site, task: string): Promise<string> {
  const address = await people.must('alice', 'kubectl get service acme-page -n chain -o jsonpath={.spec.clusterIP}');
  return (await machine.must(process.execPath, TELEPHONE, `http://${address}`, PAGE, task)).trim();
}

export async function addPasskey(site: Site): Promise<void> {
  const { people } = site;
  await people.type('alice', guides.start);
  await decide(people, guides.register);
  await decide(people, guides.allow.replace('shop', 'pay'));
  const link = await people.must('bob', 'kubectl chain keys passkey --no-wait --yes 2>/dev/null');
  await people.must('bob', `kubectl chain keys passkey --code ${await telephone(site, link.trim())} --yes`);
}

/** Alice is not in the team, so her change needs Bob's vote besides her own signature. */
export async function expectPasskeyDecides(site: Site, name: string): Promise<void> {
  const { people } = site;
  const change = await manifest(people, 'alice', name, '-n pay');
  const id = proposalIn(await people.must('alice', `kubectl chain propose change ${change} --yes -o name 2>/dev/null`));
  await people.must('alice', `kubectl chain approve ${id} --yes`);
  expect(await people.must('alice', `! kubectl create ${change}`)).toContain('GOVERNANCE_VOTES_');
  await telephone(site, id);
  await people.must('alice', `kubectl chain wait ${id} --for=approved && kubectl create ${change}`);
  expect(await people.must('bob', `kubectl chain show proposal/${id}`)).toContain('passkey');
}
