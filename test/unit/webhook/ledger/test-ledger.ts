import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import type { AdmissionLedger } from '../../../../src/ports/admission-ledger.ts';
import type { SubmitOutcome } from '../../../../src/replica/pool/submitter.ts';
import type { Json } from '../../../../src/types/json.ts';
import { createAdmissionLedger } from '../../../../webhook/ledger/admission.ts';
import { awaitingEarlierWrites } from '../../../../webhook/ledger/earlier-writes.ts';
import { KnownRefusals } from '../../../../webhook/ledger/known-refusals.ts';
import { LoadShedder } from '../../../../webhook/ledger/load-shedder.ts';
import { MutationSubmitter } from '../../../../webhook/ledger/mutation-submitter.ts';
import { QuorumCheck } from '../../../../webhook/ledger/quorum-check.ts';
import { SpooledObjects } from '../../../../webhook/ledger/spooled-objects.ts';
import type { TestChain } from '../../state-machine/test-chain.ts';

type StageDeps = ConstructorParameters<typeof QuorumCheck>[0] &
  ConstructorParameters<typeof KnownRefusals>[0] &
  ConstructorParameters<typeof LoadShedder>[0] &
  ConstructorParameters<typeof MutationSubmitter>[0] &
  Omit<Parameters<typeof createAdmissionLedger>[0], 'quorum' | 'knownRefusals' | 'shedder' | 'mutations'>;

/** What the admission ledger and all its stages need. Without `spooled`, the spool is empty. */
export type Deps = Omit<StageDeps, 'awaitEarlierWrites'> & { readonly spooled?: SpooledObjects };

const alone = { replicas: () => [], network: { request: () => Promise.reject(new Error('it has no peers')) } };

export function testLedger({ spooled = new SpooledObjects(), ...given }: Deps): AdmissionLedger {
  const deps = { ...given, awaitEarlierWrites: awaitingEarlierWrites({ ...given, spooled, ...alone }) };
  return createAdmissionLedger({
    ...deps,
    quorum: new QuorumCheck(deps),
    knownRefusals: new KnownRefusals(deps),
    shedder: new LoadShedder(deps),
    mutations: new MutationSubmitter(deps),
  });
}

/** The hook of a node on this chain. Each transaction gets a block, unless it has this `outcome`. */
export function hookOf(chain: TestChain, more: Partial<Deps> = {}, outcome?: SubmitOutcome) {
  const signed: Deps['signed'] = async (payload) => {
    if (outcome !== undefined) return outcome;
    const { hash, leaf, result } = chain.run(payload())!;
    return { kind: 'committed', tx: hash, height: chain.blocks.length, leaf, result };
  };
  const done = (): Promise<void> => Promise.resolve();
  const ledger = testLedger({
    chain: chain.app.genesisHash,
    node: 'alpha',
    signed,
    reader: chain.app,
    putBody: done,
    bodyOrgs: () => [],
    notReadyReason: () => null,
    waitUntilReady: done,
    readBarrier: () => Promise.resolve(true),
    queuedMs: () => null,
    allowedAreRecorded: () => Promise.resolve(true),
    witnessed: () => Promise.resolve(false),
    refusedAgain: () => undefined,
    now: () => chain.nowMs,
    warn: () => undefined,
    ...more,
  } as unknown as Deps);
  let reviews = 0;
  const decide = (change: ProposedChange, command?: Json) =>
    ledger.decide(
      { ...change, admissionUid: `asked-${(reviews += 1)}` },
      new Uint8Array(1),
      chain.nowMs + 5_000,
      command,
    );
  return { ledger, decide };
}
