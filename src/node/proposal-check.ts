import { checkCondition } from '../change/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { isChainError } from '../errors/chain-error.ts';
import type { PolicySpec } from '../governance/policy.ts';
import { parsePolicySpec } from '../governance/policy-parse.ts';
import { KEY } from '../execution/state-keys.ts';
import { APP_VERSION_NEWEST, decodeTransaction } from '../ledger/index.ts';
import { unreachablePartsOf } from '../modules/committee/policy-reach.ts';
import type { Application } from '../ports/application.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import { stateDocument } from '../replica/state-document.ts';

/**
 * Checks a member's proposal on arrival: refuses a policy that can never match, or whose condition does not compile, before anybody votes on it. All
 * other errors are found and recorded when the proposal is executed. Throws GOVERNANCE_POLICY_NEVER_MATCHES or _WHEN.
 */
export function checkProposal(reader: Application & LedgerReader, envelope: Uint8Array): void {
  const { payload } = decodeTransaction(envelope, nativeBackend.sha256);
  if (payload.kind !== 'proposal') return;
  const added = payload.config.flatMap((change) => (change.type === 'cluster-put' ? [change.cluster] : []));
  const names = [...(stateDocument(reader, KEY.clusters) ?? []), ...added.map(({ name }) => name)];
  // The same proposal may extend a gate to the namespaces of its policies.
  const clusters = [...new Set(names)].map((name) => ({
    name,
    ...reader.cluster(name),
    ...added.find((one) => one.name === name),
  }));
  for (const change of payload.config) {
    const spec = change.type === 'policy-put' ? readable(change.spec) : undefined;
    if (change.type !== 'policy-put' || spec === undefined) continue;
    checkCondition(spec.when, reader.info().appVersion);
    unreachablePartsOf(change.name, spec, clusters);
  }
}

function readable(spec: unknown): PolicySpec | undefined {
  try {
    return parsePolicySpec(spec, APP_VERSION_NEWEST);
  } catch (error) {
    if (!isChainError(error)) throw error;
    return undefined;
  }
}
