/** `propose govern --passkeys`, and what the review of a policy says about passkeys. */
import { expect, test } from 'vitest';
import { company } from '../committee/company.ts';
import { cleanUp } from '../fake-terminal.ts';
import { withPage } from './with-page.ts';

cleanUp();

const WEAKENING = /^!.*may come from (a passkey|passkeys)/m;

const requireOf = ({ chain }: Pick<ReturnType<typeof company>, 'chain'>, name = 'shop') =>
  chain.policies().find((policy) => policy.name === name)?.spec.require;

test('allowing or raising passkeys is a weakening, a later govern keeps them, and 0 turns them off', async () => {
  const alpha = await withPage();
  const govern = (...flags: string[]) => alpha.decide('govern', 'shop', ...flags);
  const first = await govern('--passkeys=1');
  expect(first).toMatch(WEAKENING);
  expect(first).not.toMatch(/no voting page|passkeys can give every approval/);
  expect(requireOf(alpha)).toMatchObject({ passkeys: 1, signedAuthor: true });
  expect(requireOf(alpha, 'cluster-wide')).not.toHaveProperty('passkeys');

  expect(await govern('--require-reason=SHOP')).not.toMatch(WEAKENING);
  expect(requireOf(alpha)?.passkeys).toBe(1);
  expect(await govern('--passkeys=2')).toMatch(/passkeys instead of 1[^]*needs only the signature of an author/);
  expect(await govern('--passkeys=0')).not.toMatch(WEAKENING);
  expect(requireOf(alpha)).not.toHaveProperty('passkeys');
  expect(await govern('--passkeys=1')).toMatch(WEAKENING);
});

test('a handover to a team and back keeps the cap, and does not hide a higher one', async () => {
  const alpha = await withPage();
  await alpha.decide('team', 'pay', '--add=ann,bob');
  await alpha.decide('govern', 'shop', '--passkeys=1');
  const raised = await alpha.propose('govern', 'shop', '--team=pay', '--passkeys=2', '--dry-run');
  expect(raised.err).toMatch(/passkeys instead of 1[^]*without any terminal/);
  const handed = await alpha.decide('govern', 'shop', '--team=pay');
  expect(handed).toContain('or two members of that team; 1 approval may come from a passkey');
  expect(handed).not.toContain('without any terminal');
  expect(requireOf(alpha)).toMatchObject({ passkeys: 1, signedAuthor: false });
  await alpha.decide('govern', 'shop', '--no-team');
  expect(requireOf(alpha)).toMatchObject({ passkeys: 1, signedAuthor: true });
});

test('the review warns if there is no page, or if another policy keeps passkeys from voting', async () => {
  const spec = { clusters: ['*'], match: [{ namespaces: ['sh*'] }], require: { approvals: 1 } };
  const { propose } = company({ policies: [{ name: 'production', spec }] as never });
  const { err } = await propose('govern', 'shop', '--passkeys=1', '--dry-run');
  expect(err).toContain('no voting page is registered');
  expect(err.match(/policy \S+ allows no passkeys/g)).toEqual(['policy production allows no passkeys']);
});

test.each(['one', '-1', '1.5'])('--passkeys=%s is refused', async (value) => {
  expect((await company().propose('govern', 'shop', `--passkeys=${value}`)).err).toContain('or 0 for none');
});
