import { execFileSync } from 'node:child_process';
import { beforeAll, describe, expect, test } from 'vitest';
import { toHex, utf8Encode } from '../../../src/codec/index.ts';
import {
  appendLeaves,
  assembleCheckpoint,
  checkpointText,
  consistencyProof,
  cosign,
  cosignerName,
  formatNote,
  formatTlogProof,
  inclusionProof,
  leafBytes,
  leafHash,
  NOTE_TYPE_COSIGNATURE_V1,
  NOTE_TYPE_ED25519,
  noteKeyId,
  originOf,
  parseCheckpointText,
  parseNote,
  rootOf,
  signTransaction,
  tileBytes,
  tilePath,
  tileWidth,
  verifierKey,
  type Checkpoint,
} from '../../../src/ledger/index.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { FakeNode, FakeTransport } from '../../unit/client/fake-node.ts';
import { chain, genesisOf, payloads, sha256, signerOf, verifyEd25519 } from '../../unit/ledger/fixtures.ts';
import { alone } from '../../unit/state-machine/test-chain.ts';
import { verifier } from './verifier.ts';

const SIZE = 300;
const result = { decision: 'DONE', code: 'OK', proposal: null, witnesses: [], binding: null, original: null } as const;
const lines = payloads.map((payload) => signTransaction(payload, signerOf('alpha tx'), sha256));
const leaves = Array.from({ length: SIZE }, (_, index) =>
  leafBytes({ height: 1 + index, index, result, prev: { object: null, namespace: null } }, lines[index % lines.length] as Uint8Array),
);
const nodes = new Map<string, Uint8Array>();
const reader = (level: number, index: number) => nodes.get(`${level}/${index}`);
for (const [level, index, hash] of appendLeaves(sha256, 0, reader, leaves.map((leaf) => leafHash(sha256, leaf))).nodes) nodes.set(`${level}/${index}`, hash);

const { validators } = genesisOf();
const crypto = { sha256, verifyEd25519 };
const origin = originOf('demo', chain);
const checkpointOf = (size: number): Checkpoint => ({ origin, size, root: toHex(rootOf(sha256, size, reader)) as Hash });
const cosigned = (size: number): string => {
  const checkpoint = checkpointOf(size);
  const lineOf = (org: string) => cosign(checkpoint, 1_760_000_000, signerOf(`${org} checkpoint`));
  return assembleCheckpoint(checkpoint, validators, new Map(validators.map(({ id }) => [id, lineOf(id)])), crypto);
};
const cosigners = validators.map((validator) =>
  verifierKey(sha256, cosignerName(origin, validator.id), NOTE_TYPE_COSIGNATURE_V1, validator.checkpointKey),
);
const log = signerOf('log');
const logKey = verifierKey(sha256, origin, NOTE_TYPE_ED25519, log.publicKey);
/** The only type that Go's own verifier knows: Ed25519 over the text. */
const plainNote = (checkpoint: Checkpoint): string => {
  const text = checkpointText(checkpoint);
  const keyId = noteKeyId(sha256, origin, NOTE_TYPE_ED25519, log.publicKey);
  return formatNote({ text, signatures: [{ name: origin, keyId, signature: log.sign(utf8Encode(text)) }] });
};
const proofFile = (index: number, size: number, extra = leaves[index]) =>
  formatTlogProof({ extra, index, proof: inclusionProof(sha256, index, size, reader), checkpoint: cosigned(size) });

const base64 = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString('base64');
const sizes = [1, 2, 3, 7, 8, 64, 100, 255, 256, 257, SIZE];

/** Claims that are true, and that Go must accept. */
const claims = {
  leaves: leaves.map(base64),
  roots: Array.from({ length: SIZE + 1 }, (_, size) => toHex(rootOf(sha256, size, reader))),
  inclusion: sizes.flatMap((size) =>
    [...new Set([0, Math.floor(size / 2), size - 1])].map((index) => ({ index, size, proof: inclusionProof(sha256, index, size, reader).map(toHex) })),
  ),
  consistency: sizes.flatMap((to) =>
    sizes.filter((from) => from <= to).map((from) => ({ from, to, proof: consistencyProof(sha256, from, to, reader).map(toHex) })),
  ),
  tiles: [
    [0, 0],
    [0, 1],
    [1, 0],
  ].map(([level = 0, index = 0]) => {
    const width = tileWidth(level, index, SIZE);
    return { path: tilePath(level, index, width), bytes: base64(tileBytes(level, index, width, reader)) };
  }),
  plain: [{ note: plainNote(checkpointOf(SIZE)), vkey: logKey }],
  cosigned: [{ note: cosigned(SIZE), vkeys: cosigners }],
  proofs: [0, 100, 255].map((index) => ({ text: proofFile(index, 256), vkeys: cosigners })),
};

type Claims = { -readonly [K in keyof typeof claims]: (typeof claims)[K] };
interface Verdict {
  readonly claim: string;
  readonly ok: boolean;
  readonly error?: string;
}

describe("golang.org/x/mod/sumdb, which shares no line with this ledger's code", { timeout: 300_000 }, () => {
  let program: string;
  beforeAll(() => {
    program = verifier();
  }, 300_000);
  const verdicts = (change: Partial<Claims> = {}): Verdict[] => {
    const none = { roots: [], inclusion: [], consistency: [], tiles: [], plain: [], cosigned: [], proofs: [] };
    const input = JSON.stringify(Object.keys(change).length === 0 ? claims : { leaves: claims.leaves, ...none, ...change });
    const output = execFileSync(program, { input, maxBuffer: 16 * 1024 * 1024 }).toString();
    return output.trimEnd().split('\n').map((line) => JSON.parse(line) as Verdict);
  };

  test('agrees with every root, proof, tile, note, cosignature and proof file', () => {
    const all = verdicts();
    expect(all.filter(({ ok }) => !ok)).toEqual([]);
    const { leaves: _leaves, ...lists } = claims;
    expect(all).toHaveLength(Object.values(lists).reduce((sum, list) => sum + list.length, 0));
  });

  test('refuses each claim once it is changed, so that its agreement means something', () => {
    const flipped = (text: string) => (text.startsWith('0') ? '1' : '0') + text.slice(1);
    const swapped = (proof: string[]) => proof.with(0, proof[1] ?? '').with(1, proof[0] ?? '');
    const [cosignedNote = { note: '', vkeys: [] as string[] }] = claims.cosigned;
    const [note = { note: '', vkey: '' }] = claims.plain;
    const inclusion = claims.inclusion.filter(({ proof }) => proof.length > 1);
    const consistency = claims.consistency.filter(({ proof }) => proof.length > 1);
    const wrong: Partial<Claims> = {
      roots: claims.roots.map(flipped),
      inclusion: [...inclusion.map((claim) => ({ ...claim, proof: swapped(claim.proof) })), ...inclusion.map((claim) => ({ ...claim, proof: claim.proof.slice(1) }))],
      consistency: consistency.map((claim) => ({ ...claim, proof: swapped(claim.proof) })),
      tiles: claims.tiles.map(({ path, bytes }) => ({ path, bytes: `${bytes.startsWith('A') ? 'B' : 'A'}${bytes.slice(1)}` })),
      plain: [
        { ...note, note: note.note.replace(`\n${SIZE}\n`, `\n${SIZE - 1}\n`) },
        { ...note, vkey: verifierKey(sha256, origin, NOTE_TYPE_ED25519, signerOf('other').publicKey) },
        { ...note, note: plainNote({ ...checkpointOf(SIZE), size: SIZE - 1 }) },
      ],
      cosigned: [
        { ...cosignedNote, vkeys: cosigners.slice(2) },
        { ...cosignedNote, vkeys: cosigners.map((key) => key.replace('+', '-other+')) },
        { ...cosignedNote, note: cosignedNote.note.replace(`\n${SIZE}\n`, `\n${SIZE - 1}\n`) },
      ],
      proofs: [
        { text: proofFile(5, 256, leaves[6]), vkeys: cosigners },
        { text: proofFile(5, 256).replace('index 5', 'index 6'), vkeys: cosigners },
      ],
    };
    const all = verdicts(wrong);
    expect(all.filter(({ ok }) => ok)).toEqual([]);
    expect(all).toHaveLength(Object.values(wrong).reduce((sum, list) => sum + list.length, 0));
  });

  test('reads the tiles, entries and checkpoint of a node', async () => {
    const served = alone();
    while ((served.blocks.at(-1)?.state.logSize ?? 0) < 300) served.advance(1).block();
    const transport = new FakeTransport().add('https://a.example', new FakeNode(served));
    const get = async (path: string): Promise<Buffer> => {
      const { status, body } = await transport.get('https://a.example', path);
      expect([path, status]).toEqual([path, 200]);
      return Buffer.from(body);
    };
    const text = (await get('/checkpoint')).toString();
    const { origin: name, size } = parseCheckpointText(parseNote(text).text);
    const partial = `.p/${size - 256}`;
    const read: string[] = [];
    for (const bundle of [await get('/tile/entries/000'), await get(`/tile/entries/001${partial}`)])
      for (let at = 0; at < bundle.length; at += 2 + bundle.readUInt16BE(at))
        read.push(base64(bundle.subarray(at + 2, at + 2 + bundle.readUInt16BE(at))));
    const paths = ['/tile/0/000', `/tile/0/001${partial}`, '/tile/1/000.p/1'];
    const tiles = await Promise.all(paths.map(async (path) => ({ path, bytes: base64(await get(path)) })));
    const vkeys = served.genesis.validators.map(({ id, checkpointKey }) =>
      verifierKey(sha256, cosignerName(name, id), NOTE_TYPE_COSIGNATURE_V1, checkpointKey),
    );
    const all = verdicts({ leaves: read, tiles, cosigned: [{ note: text, vkeys }] });
    expect(all.map(({ claim, ok }) => [claim, ok])).toEqual([...paths.map((path) => [`tile ${path}`, true]), ['cosigned 0', true]]);
  });
});
