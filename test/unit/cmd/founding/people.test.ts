import { expect, test } from 'vitest';
import { repairAdvice } from '../../../../cmd/kubectl-chain/installation/founding/people.ts';

const advice = (cluster: object, roles = ['member', 'emergency']): string =>
  repairAdvice({ orgs: [{ members: [{ name: 'bob', roles }] }], clusters: [cluster] } as never);

test('the last lines of init name --may-repair, unless it was given or cannot work', () => {
  expect(advice({ failClosed: 'governed' })).toMatch(/^ {2}kubectl chain propose cluster --may-repair bob$/m);
  expect(advice({ failClosed: 'governed' }, ['member'])).toContain('--may-repair MEMBER');
  expect([advice({ failClosed: 'governed', recoveryUsers: ['bob'] }), advice({})]).toEqual(['', '']);
});
