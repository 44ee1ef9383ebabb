import type { Policy } from '../governance/policy.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import { stateDocument, stateText } from '../replica/state-document.ts';
import { KEY, policyKey } from '../execution/state-keys.ts';

/** The policies in force. Asked for each admission request, and for each resource after each block; parsed only when one of them has changed. */
export function policiesOf(reader: Pick<LedgerReader, 'stateGet'>): () => readonly Policy[] {
  let texts: readonly string[] = [];
  let parsed: readonly Policy[] = [];
  return () => {
    const names = stateDocument(reader, KEY.policies) ?? [];
    const found = names.flatMap((name) => stateText(reader, policyKey(name)) ?? []);
    if (found.length !== texts.length || found.some((text, i) => text !== texts[i])) {
      parsed = found.map((text) => JSON.parse(text) as Policy);
      texts = found;
    }
    return parsed;
  };
}
