import { describe, expect, it } from 'vitest';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { signTransaction } from '../../../../src/ledger/transaction.ts';
import { SigningGate } from '../../../../src/replica/signing/key-rotation.ts';
import type { SubmitOutcome } from '../../../../src/replica/pool/submitter.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { MutationPayload } from '../../../../src/modules/admission/types.ts';
import type { TxResult } from '../../../../src/types/transaction.ts';
import { changeOf, hashOf, signerOf } from '../../state-machine/test-chain.ts';
import { testLedger, type Deps } from './test-ledger.ts';

const tx = hashOf('tx');
const change = { ...changeOf('image v2'), admissionUid: 'review' };
const body = new Uint8Array(1);

function committed(decision: TxResult['decision'], code: string): SubmitOutcome {
  const result = { decision, code, proposal: null, witnesses: [], binding: null, original: null };
  return { kind: 'committed', tx, height: 7, leaf: 9, result };
}

/** The answer of a node for each outcome of its transaction. */
function ledger(outcome: SubmitOutcome, more: Partial<Deps> = {}, open: Proposal | null = null) {
  let submitted = 0;
  const submitter = {
    submit: () => {
      submitted += 1;
      return Promise.resolve(outcome);
    },
  };
  const reader = {
    refusedOpenProposal: () => (open === null ? null : { proposal: open, code: 'GOVERNANCE_VOTES_MISSING' as const }),
    brakeOn: () => null,
    awaitsReport: () => false,
    info: () => ({ timeMs: 1_000 }),
    proposal: () => undefined,
    countsOf: () => [],
    approvedFor: () => null,
    lostRace: () => undefined,
    plannedStop: () => undefined,
    previousProposal: () => null,
    leaseOf: () => null,
    evaluate: () => ({ kind: open === null ? 'unmatched' : 'needs-votes' }),
    epoch: () => null,
  };
  const deps = {
    chain: hashOf('genesis'),
    node: 'alpha' as ValidatorId,
    signed: (payload: () => MutationPayload, submit: (tx: Uint8Array) => Promise<SubmitOutcome>) =>
      submit(signTransaction(payload(), signerOf('alpha tx'), nativeBackend.sha256)),
    reader,
    submitter,
    clusterKey: () => undefined,
    putBody: () => Promise.resolve(),
    notReadyReason: () => null,
    waitUntilReady: () => Promise.resolve(),
    readBarrier: () => Promise.resolve(true),
    queuedMs: () => null,
    allowedAreRecorded: () => Promise.resolve(true),
    witnessed: () => Promise.resolve(false),
    refusedAgain: () => undefined,
    now: () => 1_000,
    warn: () => undefined,
    ...more,
  } as unknown as Deps;
  const decide = () => testLedger(deps).decide(change, body, 9_000);
  return { decide, submitted: () => submitted };
}

describe('P8: the answer to a review matches its outcome', () => {
  it('admitted only if a quorum committed it as admitted', async () => {
    expect(await ledger(committed('ADMITTED', 'OK')).decide()).toMatchObject({ kind: 'admitted', height: 7, leaf: 9 });
    expect(await ledger(committed('REFUSED', 'GOVERNANCE_VOTES_REQUIRED')).decide()).toMatchObject({
      kind: 'refused',
      code: 'GOVERNANCE_VOTES_REQUIRED',
    });
  });

  it.each([
    ['a policy matches', 'needs-votes', 'unavailable', 0],
    ['no policy matches', 'unmatched', 'admitted', 1],
  ])('if nobody knows whether all allowed changes are in the log, and %s', async (_what, kind, answer, submitted) => {
    const reader = {
      refusedOpenProposal: () => null,
      brakeOn: () => null,
      awaitsReport: () => false,
      epoch: () => null,
      info: () => ({ timeMs: 1_000 }),
      evaluate: () => ({ kind }),
    };
    const node = ledger(committed('ADMITTED', 'OK'), {
      reader,
      allowedAreRecorded: async () => false,
    } as unknown as Partial<Deps>);
    expect([(await node.decide()).kind, node.submitted()]).toEqual([answer, submitted]);
  });

  it('admitted by break-glass only if the result says so', async () => {
    const byBreakGlass = await ledger(committed('ADMITTED', 'GOVERNANCE_BREAK_GLASS')).decide();
    expect(byBreakGlass).toMatchObject({ kind: 'admitted', byBreakGlass: true });
    expect(await ledger(committed('ADMITTED', 'OK')).decide()).not.toHaveProperty('byBreakGlass');
  });

  it('unavailable without a quorum, with the nodes that are missing', async () => {
    const outage = { missing: ['beta'], missingHooks: [], hasTicket: false };
    const more = { notReadyReason: () => ({ code: 'NO_QUORUM' }), outage: () => outage } as unknown as Partial<Deps>;
    const answer = await ledger(committed('ADMITTED', 'OK'), more).decide();
    expect(answer).toEqual({ kind: 'unavailable', code: 'NO_QUORUM', outage });
  });

  it('not admitted as long as the witness of the other hook is missing', async () => {
    expect((await ledger(committed('WAITING', 'OK')).decide()).kind).not.toBe('admitted');
  });

  it('not admitted if it was committed too late to take effect', async () => {
    expect(await ledger(committed('EXPIRED', 'LEDGER_EXPIRED')).decide()).toEqual({
      kind: 'unavailable',
      code: 'OUTCOME_TOO_LATE',
    });
  });

  it('not refused for missing votes that are in the block being decided', async () => {
    const state = { voted: false };
    const reader = {
      brakeOn: () => null,
      awaitsReport: () => false,
      refusedOpenProposal: () =>
        state.voted ? null : { proposal: {} as Proposal, code: 'GOVERNANCE_VOTES_REQUIRED' as const },
      info: () => ({ timeMs: 1_000 }),
      proposal: () => undefined,
      countsOf: () => [],
      approvedFor: () => null,
      lostRace: () => undefined,
      plannedStop: () => undefined,
      epoch: () => null,
      evaluate: () => ({ kind: state.voted ? 'approved' : 'needs-votes' }),
    };
    const readBarrier = async (): Promise<boolean> => (state.voted = true);
    const more = { reader, readBarrier } as unknown as Partial<Deps>;
    expect(await ledger(committed('ADMITTED', 'OK'), more).decide()).toMatchObject({ kind: 'admitted' });
  });

  it('not refused for missing votes by a node that is behind: they may be in the blocks that it lacks', async () => {
    const lagging = ledger(committed('ADMITTED', 'OK'), { readBarrier: async () => false }, { id: 3 } as Proposal);
    expect(await lagging.decide()).toMatchObject({ kind: 'admitted' });
  });

  it('not recorded if it was rejected before any peer had it', async () => {
    const rejected: SubmitOutcome = { kind: 'rejected', code: 'LEDGER_NOT_A_HOOK', message: '' };
    expect(await ledger(rejected).decide()).toEqual({ kind: 'unavailable', code: 'LEDGER_NOT_A_HOOK' });
  });

  it('unknown if there was no result', async () => {
    expect(await ledger({ kind: 'unknown', tx }).decide()).toEqual({ kind: 'unknown', tx, code: 'OUTCOME_UNKNOWN' });
  });

  it('unknown if its body could not be stored, whatever was decided meanwhile', async () => {
    const failing = ledger(committed('ADMITTED', 'OK'), { putBody: () => Promise.reject(new Error('disk')) });
    expect(await failing.decide()).toEqual({ kind: 'unknown', tx, code: 'OUTCOME_UNKNOWN' });
  });

  it('a body that is not kept is offered again after a block, but not after receipts', async () => {
    const offers = async (outcome: SubmitOutcome): Promise<number> => {
      let count = 0;
      const putBody = async (): Promise<'not kept'> => {
        count += 1;
        return 'not kept';
      };
      await ledger(outcome, { putBody }).decide();
      return count;
    };
    expect([await offers(committed('ADMITTED', 'OK')), await offers({ kind: 'receipted', tx })]).toEqual([2, 1]);
  });

  it('no answer before its body is durable', async () => {
    let keep = (): void => undefined;
    const slow = ledger(committed('ADMITTED', 'OK'), { putBody: () => new Promise((resolve) => (keep = resolve)) });
    const answer = slow.decide();
    const early = await Promise.race([answer, new Promise((resolve) => setImmediate(resolve, 'nothing'))]);
    expect(early).toBe('nothing');
    keep();
    expect(await answer).toMatchObject({ kind: 'admitted' });
  });
});

describe('P8: a change that would not be decided in time', () => {
  const behind = (queuedMs: number | null, more: Partial<Deps> = {}) =>
    ledger(committed('ADMITTED', 'OK'), { queuedMs: () => queuedMs, ...more });

  it('is refused before any peer has it, to be repeated', async () => {
    const late = behind(6_500);
    expect(await late.decide()).toEqual({ kind: 'overloaded', code: 'ADMISSION_QUEUE_LONG' });
    expect(late.submitted()).toBe(0);
  });

  it('depends on the time of the caller, where that is less', async () => {
    const short = behind(3_000, { now: () => 6_500 });
    expect(await short.decide()).toMatchObject({ code: 'ADMISSION_QUEUE_LONG' });
    const long = behind(3_000, { now: () => 4_000 });
    expect(await long.decide()).toMatchObject({ kind: 'admitted' });
  });

  it('is accepted from a user with few waiting changes', async () => {
    expect(await behind(null).decide()).toMatchObject({ kind: 'admitted' });
  });

  it('is submitted where the other hook has accepted it, and would otherwise wait in vain', async () => {
    const joined = behind(60_000, { witnessed: () => Promise.resolve(true) });
    expect(await joined.decide()).toMatchObject({ kind: 'admitted' });
  });
});

describe('a change that no policy matched on this node', () => {
  const EXPIRED = committed('EXPIRED', 'LEDGER_EXPIRED');
  const REJECTED: SubmitOutcome = { kind: 'rejected', code: 'LEDGER_NOT_A_HOOK', message: '' };

  // The caller waits until 9,000.
  it.each([
    ['is sent again if it expired because of a new policy', EXPIRED, 'unmatched', 'approved', 8_999, 2],
    ['is not sent again once the caller has given up', EXPIRED, 'unmatched', 'approved', 9_000, 1],
    ['is not sent again if still no policy matches', EXPIRED, 'unmatched', 'unmatched', 2_000, 1],
    ['is not sent again after another failure', REJECTED, 'unmatched', 'approved', 2_000, 1],
    ['differs from a matched one, which is not sent again within an epoch', EXPIRED, 'approved', 'approved', 2_000, 1],
  ])('%s', async (_what, first, before, after, answeredMs, sent) => {
    const node = { kind: before, nowMs: 1_000, sent: 0 };
    const submit = (): Promise<SubmitOutcome> => {
      Object.assign(node, { kind: after, nowMs: answeredMs, sent: node.sent + 1 });
      return Promise.resolve(node.sent === 1 ? first : committed('ADMITTED', 'OK'));
    };
    const reader = {
      refusedOpenProposal: () => null,
      brakeOn: () => null,
      awaitsReport: () => false,
      epoch: () => null,
      info: () => ({ timeMs: 1_000 }),
      evaluate: () => ({ kind: node.kind }),
    };
    const more = { reader, submitter: { submit }, now: () => node.nowMs } as unknown as Partial<Deps>;
    const { kind } = await ledger(first, more).decide();
    expect([node.sent, kind]).toEqual([sent, sent === 2 ? 'admitted' : 'unavailable']);
  });
});

it.each([
  ['is sent again', 8_999, 2, 'admitted'],
  ['is not sent again once the caller has given up', 9_000, 1, 'unavailable'],
])('an approved change that expired because its epoch ended %s', async (_what, answeredMs, sent, answer) => {
  const node = { from: 3, nowMs: 1_000, sent: 0 };
  const expired = committed('EXPIRED', 'LEDGER_EXPIRED');
  const submit = (): Promise<SubmitOutcome> => {
    Object.assign(node, { from: 8, nowMs: answeredMs, sent: node.sent + 1 });
    return Promise.resolve(node.sent === 1 ? expired : committed('ADMITTED', 'OK'));
  };
  const reader = {
    refusedOpenProposal: () => null,
    brakeOn: () => null,
    awaitsReport: () => false,
    epoch: () => ({ from: node.from }),
    info: () => ({ timeMs: 1_000, height: node.from }),
    evaluate: () => ({ kind: 'approved' }),
  };
  const more = { reader, submitter: { submit }, now: () => node.nowMs } as unknown as Partial<Deps>;
  const { kind } = await ledger(expired, more).decide();
  expect([node.sent, kind]).toEqual([sent, answer]);
});

describe('a refused change whose proposal is open', () => {
  it('is answered from the committed state, without another transaction', async () => {
    const repeated = ledger(committed('ADMITTED', 'OK'), {}, { id: 3 } as Proposal);
    expect(await repeated.decide()).toMatchObject({ kind: 'refused', proposal: { id: 3 }, height: null });
    expect(repeated.submitted()).toBe(0);
  });

  it.each([
    ['OPEN', ['/spec/replicas']],
    ['APPROVED', undefined],
  ])('names its differences from a similar approval only while it is open: %s', async (state, differences) => {
    const nearApproval = () => ({ proposal: { id: 2 }, paths: ['/spec/replicas'] });
    const node = ledger(
      committed('ADMITTED', 'OK'),
      { nearApproval } as unknown as Partial<Deps>,
      { id: 3, state } as Proposal,
    );
    const answer = await node.decide();
    expect(answer.kind === 'refused' && answer.differences).toEqual(differences);
  });
});

/** Keeps what it is asked to submit. */
function submitting() {
  const seen: { readonly notAfterMs: number; readonly height?: number }[] = [];
  const submit = (bytes: Uint8Array): Promise<SubmitOutcome> => {
    const { payload } = JSON.parse(new TextDecoder().decode(bytes)) as { payload: string };
    const statement = JSON.parse(Buffer.from(payload, 'base64').toString()) as { predicate: (typeof seen)[number] };
    seen.push(statement.predicate);
    return Promise.resolve({ kind: 'unknown', tx: '' as Hash });
  };
  return { seen, submit };
}

// The chain looks for the key of the height that a change names, and lets nobody judge by the rules of an earlier epoch.
it.each([
  ['the height at which it was signed', 3, 9],
  ['the height at which it was judged, if an epoch began meanwhile', 8, 7],
])(
  'a change that waited for a new key names %s, and is valid no longer than one that did not wait',
  async (_, epoch, named) => {
    const { seen, submit } = submitting();
    const gate = new SigningGate();
    let [height, from, nowMs] = [7, 3, 1_000];
    let activate = (): void => undefined;
    const rotation = gate.whileClosed(0, () => new Promise<void>((resolve) => (activate = resolve)));
    const node = ledger({ kind: 'unknown', tx }, {
      submitter: { submit },
      now: () => nowMs,
      signed: (payload: () => MutationPayload, send: (tx: Uint8Array, leave: () => void) => Promise<SubmitOutcome>) =>
        gate.pass((leave) => send(signTransaction(payload(), signerOf('alpha tx'), nativeBackend.sha256), leave)),
      reader: {
        refusedOpenProposal: () => null,
        brakeOn: () => null,
        awaitsReport: () => false,
        epoch: () => ({ from }),
        info: () => ({ timeMs: 1_000, height }),
        evaluate: () => ({ kind: 'unmatched' }),
      },
    } as unknown as Partial<Deps>);
    const answer = node.decide();
    await new Promise((resolve) => setImmediate(resolve));
    expect(seen).toEqual([]);
    [height, from, nowMs] = [9, epoch, 6_000];
    activate();
    await Promise.all([rotation, answer]);
    expect(seen).toMatchObject([{ height: named, notAfterMs: 9_000 }]);
  },
);

it('a submitted transaction is valid for eight seconds after the later of clock and chain', async () => {
  const { seen, submit } = submitting();
  await ledger({ kind: 'unknown', tx }, { submitter: { submit } as never, now: () => 5_000 }).decide();
  await ledger({ kind: 'unknown', tx }, { submitter: { submit } as never, now: () => 0 }).decide();
  expect(seen.map(({ notAfterMs }) => notAfterMs)).toEqual([13_000, 9_000]);
});
