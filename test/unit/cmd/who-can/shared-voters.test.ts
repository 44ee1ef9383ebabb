import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { homeFolder, keysFolder } from '../../../../cmd/kubectl-chain/core/terminal/home.ts';
import { sharedVoterWarnings } from '../../../../src/review/who-can/shared-voters.ts';
import { writeMemberKey } from '../../../../cmd/kubectl-chain/keys/key-files.ts';
import type { MemberRole, UserBinding } from '../../../../src/types/chain.ts';
import { ownKeyIds } from '../../../../cmd/kubectl-chain/core/chain/own-keys.ts';

/** `people`: ORG/NAME or ORG/NAME/ROLE. The keys of those with a star are in the folder of the user. A `newcomer` is not in the committee. */
function warningsFor(people: readonly string[], bindings: readonly object[] = []): Promise<readonly string[]> {
  const env = { HOME: mkdtempSync(join(tmpdir(), 'kubectl-chain-voters-')) };
  onTestFinished(() => rmSync(env.HOME, { recursive: true, force: true }));
  const own = keysFolder(homeFolder(env));
  const orgs = people.map((person, i) => {
    const [org = '', name = '', role = 'member'] = person.replace('*', '').split('/');
    const roles = [role as MemberRole];
    const key = writeMemberKey(join(person.endsWith('*') ? own : env.HOME, `${i}.pem`), { name, org, roles }, null);
    return {
      name: org,
      votesRequired: 1,
      members: [{ name, key, roles }],
      ...(name === 'newcomer' && { committee: [] }),
    };
  });
  for (const damaged of ['damaged.pem', 'damaged.descriptor.json']) writeFileSync(join(own, damaged), '{');
  return sharedVoterWarnings(() => ownKeyIds({ env }), orgs, bindings as UserBinding[]);
}

test.each([
  [['acme/alice*', 'beta/bob', 'gamma/carol', 'delta/dave'], []],
  [['acme/alice*', 'beta/bob/auditor*', 'gamma/carol'], []],
  [['acme/alice*', 'beta/bob*', 'gamma/carol', 'delta/dave'], [/2 organisations: acme, beta\. Their votes are not/]],
  [['acme/alice', 'beta/eve*', 'gamma/eve*', 'delta/eve*'], [/3 of 4 votes, and can change or remove every policy/]],
  [['acme/alice', 'beta/eve*', 'gamma/eve*', 'delta/newcomer*'], [/3 organisations: .* Their votes are not/]],
  [['acme/alice*', 'beta/eve', 'gamma/eve', 'delta/dave'], [/named eve votes for each of beta, gamma/]],
])('the warnings about one person behind several of %j', async (people, expected) => {
  expect(await warningsFor(people)).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});

test('one Kubernetes user that is a voter of several organisations is named', async () => {
  const bindings = [
    { user: 'root', org: 'acme', member: 'alice' },
    { user: 'root', org: 'beta', member: 'bob' },
  ];
  expect(await warningsFor(['acme/alice*', 'beta/bob'], bindings)).toEqual([
    expect.stringContaining('user root belongs to voters of acme, beta'),
  ]);
});
