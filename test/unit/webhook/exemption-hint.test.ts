import { expect, test } from 'vitest';
import { HELM_RELEASE } from '../../../src/governance/rights.ts';
import { exemptionHint } from '../../../webhook/exemption-hint.ts';
import { change } from '../governance/policy-fixtures.ts';

test.each([
  ['ann@example.com', 'ann@example.com'],
  ['$(ann)', 'USER'],
])("the refusal of Helm's Secret tells %s both ways to deploy", (user, argument) => {
  const hint = exemptionHint({ ...change, user, namespace: 'shop', secretType: HELM_RELEASE }, null, null).join('\n');
  expect(hint).toContain('propose change --helm -- upgrade --install');
  expect(hint).toContain(`propose govern shop --deployer ${argument}`);
});
