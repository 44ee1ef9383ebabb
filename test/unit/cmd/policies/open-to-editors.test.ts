import { expect, test } from 'vitest';
import { plainText } from '../../../../src/text/sentence.ts';
import { openToEditors } from '../../../../cmd/kubectl-chain/configuration/policies/open-to-editors.ts';
import { governing } from '../../governance/governed-namespace.ts';
import { zonedCluster } from '../../governance/random-policies.ts';

test('check names what a stored policy leaves to every editor, and nothing for the standard policy', () => {
  expect(
    openToEditors({ cluster: zonedCluster, policies: [governing('shop', 8), governing('bank')] }).map(plainText),
  ).toEqual([expect.stringMatching(/^policy shop .*Helm's release Secrets.*evict Pods.*propose policy -f FILE$/)]);
});
