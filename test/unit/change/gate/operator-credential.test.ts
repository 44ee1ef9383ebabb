import { expect, test } from 'vitest';
import { operatorExclusion } from '../../../../src/change/exclusions/operator-writes.ts';
import { operatorProblem } from '../../../../src/governance/operators.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import type { OperatorWrites } from '../../../../src/types/chain.ts';
import { exclusionsOf, readReview } from '../../../../webhook/review/read-review.ts';
import { bytesOf, configMapUpdate, context } from '../reviews.ts';

const user = 'system:serviceaccount:ops:driver';
const byName: OperatorWrites = {
  user,
  operations: ['UPDATE'],
  group: '',
  resources: ['configmaps'],
  namespaces: ['prod'],
  reason: 'r',
};
const byToken: OperatorWrites = { ...byName, credential: 'token' };

test.each([
  ['with the token that it asks for', 'record', byToken, 'uid'],
  ['without the token that it asks for', 'gate', byToken, undefined],
  ['without a token, if it asks for none', 'record', byName, undefined],
])("P1 a write under an operator's exemption, %s, has the class %s", (_what, expected, operator, uid) => {
  const sent = configMapUpdate({ a: '1' }, { a: '2' });
  sent['request'].userInfo = { username: user, uid };
  const exclusions = exclusionsOf('record', {}, [operator]);
  expect(readReview(bytesOf(sent), { hook: 'record', exclusions, attest: context })).toMatchObject({
    review: { class: expected },
  });
});

test('P1 the API server asks for the uid only if the exemption does', () => {
  expect(operatorExclusion(byToken).where?.cel).toContain('has(request.userInfo.uid)');
  expect(operatorExclusion(byName).where?.cel).not.toContain('userInfo.uid');
});

test('P9 the credential of an operator needs rules 9', () => {
  expect(operatorProblem(byToken, 8)).toContain('credential needs version 9');
  expect(operatorProblem(byToken, APP_VERSION_NEWEST)).toBeUndefined();
});
