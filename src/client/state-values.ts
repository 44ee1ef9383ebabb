import { nativeBackend } from '../crypto/index.ts';
import { stateProofFromJson, verifyStateEntry, type CertifiedHead } from '../ledger/index.ts';
import { parseDocument } from '../execution/documents.ts';
import type { Json } from '../types/json.ts';
import { listOf, malformed, objectOf } from './answer.ts';
import type { Answer } from './transport.ts';
import type { StateKey } from '../types/brand.ts';

export interface StateValues {
  /** The head that the values are proven against. */
  readonly head: CertifiedHead;
  /** By key; undefined if proven absent. */
  readonly values: ReadonlyMap<string, Uint8Array | undefined>;
}

/** The parsed value of a verified state key; undefined if it is proven absent. */
export function documentOf<T>(values: StateValues['values'], key: StateKey<T>): T | undefined {
  const bytes = values.get(key);
  return bytes === undefined ? undefined : parseDocument<T>(bytes);
}

export function statePath(keys: readonly string[]): string {
  return `/v1/state?${keys.map((key) => `key=${encodeURIComponent(key)}`).join('&')}`;
}

/** The values of these keys from the answer of a node to `statePath`. Throws CLIENT_ANSWER_FORM, LEDGER_STATE_PROOF and the errors of an invalid head. */
export async function stateValues(
  heads: { verified(json: Json, endpoint: string): Promise<CertifiedHead> },
  keys: readonly string[],
  answer: Answer,
  endpoint: string,
): Promise<StateValues> {
  const json = objectOf(answer, '/v1/state');
  const head = await heads.verified(json['head'] ?? null, endpoint);
  const proofs = new Map(listOf(json, 'entries', '/v1/state').map((entry) => [entry['key'], entry['proof']]));
  const values = new Map<string, Uint8Array | undefined>();
  for (const key of keys) {
    const proof = proofs.get(key);
    if (proof === undefined) throw malformed('/v1/state', `${key} is missing`);
    values.set(key, verifyStateEntry(head, key, stateProofFromJson(proof), nativeBackend.sha256));
  }
  return { head, values };
}
