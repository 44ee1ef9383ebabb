import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { RotatingKey } from '../../../../src/config/rotating-key.ts';
import { KeyRotations, SigningGate } from '../../../../src/replica/signing/key-rotation.ts';
import { Submitter } from '../../../../src/replica/pool/submitter.ts';
import type { ExecutedBlock } from '../../../../src/ports/application.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import type { TxResult } from '../../../../src/types/transaction.ts';
import { of, rotation as rotationOf, settled as handedOver } from '../../modules/committee/set-changes.ts';
import { signerOf, TestChain } from '../../state-machine/test-chain.ts';

const drainMs = 60_000;
const hash = 'ab'.repeat(32) as Hash;

/** A node that admits changes: each is signed inside the gate, and submitted until it is decided. */
function admitting() {
  const gate = new SigningGate();
  const ok = { ok: true, hash, org: 'alpha', user: '', lane: 'normal', bytes: 1, notAfterMs: 1, pair: null } as const;
  const submitter = new Submitter({ submit: () => ok }, () => Date.now());
  const commits = (parts: Partial<Pick<ExecutedBlock, 'txs' | 'decisions'>>): void =>
    submitter.onCommitted({ block: { header: { height: 7 } }, txs: [], decisions: [], ...parts } as never);
  const admit = () =>
    gate.pass((leave) => submitter.submit(new Uint8Array(1), Date.now() + drainMs, 'decision', leave));
  return { gate, commits, admit };
}
const result = (decision: TxResult['decision']) => ({ decision }) as TxResult;
const settled = () => new Promise((resolve) => setImmediate(resolve));

test('P8: a change whose other witness is late does not delay the new key once it is in a block, nor other changes', async () => {
  const { gate, commits, admit } = admitting();
  const late = admit();
  await settled();
  const order: string[] = [];
  const rotation = gate.whileClosed(drainMs, async () => void order.push('the key changes'));
  const next = gate.pass(async () => void order.push('another change is signed'));
  await settled();
  expect(order).toEqual([]);
  commits({ txs: [{ hash, leaf: 3, result: result('WAITING') }] });
  await settled();
  expect(order).toEqual(['the key changes', 'another change is signed']);
  await Promise.all([rotation, next]);
  commits({ decisions: [{ tx: hash, leaf: 9, result: result('ADMITTED') }] });
  expect(await late).toMatchObject({ kind: 'committed', leaf: 9 });
});

test('the key does not change before the last change that it signed is in a block, however many were removed before', async () => {
  const { gate, commits, admit } = admitting();
  const first = admit();
  await settled();
  let leave = (): void => undefined;
  const second = gate.pass((out) => new Promise<void>((resolve) => (leave = () => (out(), resolve()))));
  await settled();
  let isChanged = false;
  const rotation = gate.whileClosed(drainMs, async () => void (isChanged = true));
  // In a block, and then decided: it leaves the gate once.
  commits({ txs: [{ hash, leaf: 3, result: result('WAITING') }] });
  commits({ decisions: [{ tx: hash, leaf: 9, result: result('ADMITTED') }] });
  await first;
  await settled();
  expect(isChanged).toBe(false);
  leave();
  await Promise.all([rotation, second]);
  expect(isChanged).toBe(true);
});

test('a node that has replaced its keys too often says what to do, and does not hold back admissions again and again', async () => {
  const chain = new TestChain();
  for (let i = 0; i < 8; i += 1) {
    chain.run(rotationOf(chain, 'beta', 'tls', `key ${i}`));
    handedOver(chain);
  }
  const dir = mkdtempSync(join(tmpdir(), 'rotation-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'tx.next'), '');
  const held = (purpose: string): RotatingKey =>
    new RotatingKey(join(dir, purpose), (file) => signerOf(file.endsWith('.next') ? 'next' : `beta ${purpose}`));
  const [node, warnings] = ['beta' as ValidatorId, [] as object[]];
  const rotations = new KeyRotations({
    chain: chain.app.genesisHash,
    self: node,
    keys: { tx: held('tx'), checkpoint: held('checkpoint') },
    registered: () => of(chain, 'beta'),
    gate: new SigningGate(),
    publish: async (content) => {
      const code = chain.verdict({ kind: 'key-rotation', node, ...content });
      return { kind: 'rejected', code: code as never, message: '' };
    },
    now: () => chain.nowMs,
    info: () => undefined,
    warn: (_message, details) => warnings.push(details),
  });
  await rotations.check();
  await rotations.check();
  expect(warnings).toMatchObject([{ remedy: expect.stringContaining('propose validator') as string }]);
  chain.advance(30 * 86_400_000).block();
  await rotations.check();
  expect(of(chain, 'beta').txKey).toBe(signerOf('next').publicKey);
});
