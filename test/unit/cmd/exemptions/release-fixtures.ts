import type { ReleaseSurvey } from '../../../../src/review/controllers/writer.ts';
import { namespacePolicy } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { parseExemptions, parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { withExemptions } from '../../../../src/modules/committee/exemptions.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { siteOf, type Granted } from './sites.ts';

/** A cluster with this RBAC, in which `shop` and `bank` are governed. `more` is added to both policies. */
export const governedWith = (grants: readonly Granted[], more: object = {}): ReleaseSurvey => ({
  ...siteOf(grants),
  cluster: { name: 'main' as ClusterId },
  policies: ['shop', 'bank'].map((name) => ({
    name,
    spec: parsePolicySpec({ ...namespacePolicy(name, { approvals: 2 }).spec, ...more }, APP_VERSION_NEWEST),
  })),
});

export const afterVote = (survey: ReleaseSurvey, changes: readonly ConfigChange[]): ReleaseSurvey => ({
  ...survey,
  policies: survey.policies.map(({ name, spec }) => {
    const change = changes.find((one) => one.type === 'exemption-put' && one.policy === name);
    if (change?.type !== 'exemption-put') return { name, spec };
    const changed = withExemptions(spec, parseExemptions(change, APP_VERSION_NEWEST));
    return { name, spec: parsePolicySpec(changed, APP_VERSION_NEWEST) };
  }),
});
