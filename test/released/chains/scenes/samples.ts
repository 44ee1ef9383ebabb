import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { payloads } from '../../../unit/ledger/fixtures.ts';
import { CLUSTER, hashOf } from '../../../unit/state-machine/test-chain.ts';
import { issue } from '../../../unit/modules/emergency/tickets.ts';
import { MINUTE_MS, node, person, type Recorder, type Scene, type Unsigned } from '../recorder.ts';

/** An auditor, who may do next to nothing. */
const AUDITOR = person('gamma', 'eve');

/** One transaction of every kind, and one with each field or configuration change that came later than its kind. */
function samples(chain: Recorder): readonly Unsigned[] {
  const hash = hashOf('sample');
  const org = 'alpha' as OrgId;
  const config: readonly ConfigChange[] = [
    { type: 'brake-set', org, untilMs: 0, replaces: hash },
    { type: 'amendment-put', record: 1, action: 'correct', text: 'text', replaces: null },
    { type: 'breakglass-ratify', org, id: 1, uses: [1] },
    issue(),
    { type: 'votes-required-put', org, from: 1, votesRequired: 2 },
    { type: 'params-put', params: { ...chain.genesis.params, receipts: true }, replaces: hash },
  ];
  const ofEveryKind = payloads.flatMap(({ chain: _chain, ...payload }): Unsigned[] =>
    payload.kind === 'spooled-record' ? [] : ['node' in payload ? payload : { ...payload, ...AUDITOR }],
  );
  const reviews = [{ change: 0, object: hash, base: hash, result: hash }];
  return [
    ...ofEveryKind,
    ...config.map((change) => ({ ...configProposal([change], change.type), ...AUDITOR })),
    { kind: 'reviews', ...AUDITOR, nonce: 'n', reviews },
    { kind: 'claim', ...AUDITOR, proposal: 4, sequence: 1, claim: true, termsHash: hash },
    { kind: 'epoch', ...node('beta'), epoch: 1, act: 'closed' },
    { kind: 'body-held', ...node('beta'), proposal: 4, details: hash, gathered: true },
    { kind: 'observation', ...node('alpha'), cluster: CLUSTER, sequence: 0, results: [], sees: true },
  ];
}

/**
 * An expired transaction is recorded if the rules in force know it, whatever it says; a refused one is recorded if a person signed it. So these two
 * blocks hold the first version, the natural key and the kind of signer of each sample.
 */
function expiredAndRefused(chain: Recorder): void {
  for (const lifeMs of [-1, 8_000]) {
    chain.advance(5 * MINUTE_MS);
    chain.offer(...samples(chain).map((sample) => ({ ...sample, notAfterMs: chain.nowMs + lifeMs })));
  }
}

export const SAMPLES: readonly Scene[] = [{ name: 'expired and refused samples', since: 1, play: expiredAndRefused }];
