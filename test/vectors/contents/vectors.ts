/** What the code attests for a case under a version of the rules. */
import { join } from 'node:path';
import type { Attested } from '../../../src/change/index.ts';
import { canonicalText, parseJson } from '../../../src/codec/index.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import { attestReview, bytesOf, context, review, type Plain } from '../../unit/change/reviews.ts';
import { policyOf } from '../../unit/governance/policy-fixtures.ts';
import { CASES, HUGE, UID, type Case } from './cases.ts';

export interface Vector {
  readonly name: string;
  readonly rules: number;
  readonly attestation: Attested;
  readonly body: JsonObject;
}

export const PUBLISHED = join(import.meta.dirname, '../evidence/normal-forms.json');

/** Each version that has results. */
export const VERSIONS = Array.from({ length: APP_VERSION_NEWEST - SINCE_VERSION.results + 1 }, (_, i) => SINCE_VERSION.results + i);

/** The other kinds make no difference to the contents. */
const KINDS: Readonly<Record<string, string>> = { '/configmaps': 'ConfigMap', '/secrets': 'Secret' };

export function reviewOf({ of, old, new: changed, request }: Case): Plain {
  const [group = '', resource = ''] = of.split('/');
  const kind = KINDS[of] ?? 'Object';
  const whole = (fields: Plain | null): Plain | null =>
    fields && { apiVersion: group === '' ? 'v1' : `${group}/v1`, kind, ...fields, metadata: { name: 'web', uid: UID, ...fields['metadata'] } };
  const operation = old === null ? 'CREATE' : changed === null ? 'DELETE' : 'UPDATE';
  return review(operation, { group, resource, kind, name: 'web' }, { oldObject: whole(old), object: whole(changed), ...request });
}

export function vectorOf(one: Case, rules = APP_VERSION_NEWEST): Vector {
  const policies = one.governed ? [policyOf({ clusters: ['*'], match: [{ paths: one.governed }] })] : [];
  const sent = JSON.stringify(reviewOf(one)).replaceAll(`"${HUGE}"`, HUGE);
  const { attestation, body } = attestReview(bytesOf(sent), { ...context, appVersion: rules, policies });
  const { attributes, commitment, digest, bodyHash } = attestation;
  return { name: one.name, rules, attestation: { attributes, commitment, digest, bodyHash }, body: parseJson(body) as JsonObject };
}

/** For each case, its vector under the first version and under each later one that attests other contents. */
export function distinctVectors(): readonly Vector[] {
  const contents = ({ attestation: { commitment, digest, bodyHash } }: Vector): string => canonicalText({ commitment, digest, bodyHash });
  return CASES.flatMap((one) =>
    VERSIONS.map((rules) => vectorOf(one, rules)).filter((vector, i, all) => i === 0 || contents(vector) !== contents(all[i - 1]!)),
  );
}

export const fileOf = (vectors: readonly Vector[]): string => `[\n${vectors.map((one) => canonicalText(one)).join(',\n')}\n]\n`;
