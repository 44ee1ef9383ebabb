import { describe, expect, test } from 'vitest';
import { fromHex, toHex } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import {
  CERTIFICATE_BYTES_MAX,
  certificateFromJson,
  certificateToJson,
  decodeCertificate,
  encodeCertificate,
  verifyCertificateAt,
} from '../../../../src/ledger/certificate.ts';
import { certificateOfCommit, signedVoteOf } from '../../../../src/ledger/cometbft/rpc-json.ts';
import { decodeCometTransactions, encodeCometTransactions } from '../../../../src/ledger/cometbft/transactions.ts';
import { cometAddressOf, cometChainId, cometVoteBytes, readCometVote } from '../../../../src/ledger/cometbft/vote.ts';
import { VALIDATORS_MAX } from '../../../../src/schema/limits.ts';
import type { Height, Round } from '../../../../src/types/brand.ts';
import type { Certificate, CometCommit, CometPosition, Validator } from '../../../../src/types/chain.ts';
import type { Json } from '../../../../src/types/json.ts';
import { signBytes, verifyCertificate } from '../../../../src/vote-formats.ts';
import { hashOf, ORGS, sha256, signerOf, validatorOf } from '../../state-machine/test-chain.ts';
import { codeOf } from '../refusal.ts';
import { cofactoredSigner, cometCertificate } from './certify.ts';
import { certificate, signedHeader, txs, validators } from './recorded.ts';

const { block, blockId } = decodeCometTransactions(txs, sha256);
const { chain } = block.header;
const comet = certificate.comet as CometCommit;
const crypto = { ...nativeBackend, precommitBytes: signBytes };
const signers = ORGS.map((org) => signerOf(`${org} vote`));
const other = hashOf('other');

/** As a reader without the state, which takes the certificate's word for the engine. */
const verdict = (changed: Certificate, set: readonly Validator[] = validators, on = chain): string =>
  codeOf(() => verifyCertificateAt(changed, set, on, crypto, changed.comet));
const withComet = (more: Partial<CometCommit>): Certificate => ({ ...certificate, comet: { ...comet, ...more } });
const signedBy = (count: number): Certificate => ({
  ...withComet({ times: comet.times.slice(0, count) }),
  signatures: certificate.signatures.slice(0, count),
});

describe("CometBFT's own test vectors", () => {
  const time = { seconds: -62_135_596_800, nanos: 0 };
  const [position, zeroTime] = ['110100000000000000190100000000000000', '2a0b088092b8c398feffffff01'];

  test.each([
    [{ type: 0, height: 0, round: 0, chainId: '' }, `0d${zeroTime}`],
    [{ type: 2, height: 1, round: 1, chainId: '' }, `210802${position}${zeroTime}`],
    [{ type: 1, height: 1, round: 1, chainId: '' }, `210801${position}${zeroTime}`],
    [{ type: 0, height: 1, round: 1, chainId: '' }, `1f${position}${zeroTime}`],
    [
      { type: 0, height: 1, round: 1, chainId: 'test_chain_id' },
      `2e${position}${zeroTime}320d746573745f636861696e5f6964`,
    ],
  ])('TestVoteSignBytesTestVectors: %j', (vote, bytes) => {
    expect(toHex(cometVoteBytes({ ...vote, block: null, time }))).toBe(bytes);
  });

  test('TestHeaderHash', () => {
    const names = [
      'last_commit',
      'data',
      'validators',
      'next_validators',
      'consensus',
      'app',
      'last_results',
      'evidence',
    ];
    const zeros = '0'.repeat(64);
    const header = {
      version: { block: '1', app: '2' },
      chain_id: 'chainId',
      height: '3',
      time: '2019-10-13T16:14:44Z',
      last_block_id: { hash: zeros, parts: { total: 6, hash: zeros } },
      ...Object.fromEntries(names.map((name) => [`${name}_hash`, hashOf(`${name}_hash`)])),
      proposer_address: hashOf('proposer_address').slice(0, 40),
    };
    const withHash = (hash: string) => () => {
      const commit = { ...signedHeader.commit, block_id: { hash, parts: { total: 1, hash: zeros } } };
      certificateOfCommit({ header, commit }, txs, validators, sha256);
    };
    // The header is compared with its hash first, and only then with the transactions, which the vector does not have.
    expect(withHash('F740121F553B5418C3EFBD343C2DBFE9E007BB67B0D020A0741374BAB65242A4')).toThrow('other transactions');
    expect(withHash(other)).toThrow('not for this header');
  });
});

describe('a commit of a real CometBFT', () => {
  test('certifies our block', () => {
    expect(signedHeader.header.chain_id).toBe(cometChainId(chain, comet.fromHeight));
    expect(certificate).toMatchObject({ height: block.header.height, blockId });
    expect(certificate.signatures).toHaveLength(4);
    expect([verdict(certificate), verdict(signedBy(3))]).toEqual(['accepted', 'accepted']);
    expect(verdict(signedBy(2))).toBe('LEDGER_CERTIFICATE_QUORUM');
  });

  test('is decoded as it was encoded, as bytes and as JSON', () => {
    const bytes = encodeCertificate(certificate);
    expect([bytes[1], bytes.length]).toEqual([2, 48 + 244 + 4 * 78]);
    expect(decodeCertificate(bytes)).toEqual(certificate);
    expect(certificateFromJson(JSON.parse(JSON.stringify(certificateToJson(certificate))) as Json)).toEqual(
      certificate,
    );
    const all = Array.from({ length: VALIDATORS_MAX }, () => signers[0]);
    expect(encodeCertificate(cometCertificate(chain, certificate, comet, all))).toHaveLength(CERTIFICATE_BYTES_MAX);
  });

  test.each<[string, Certificate, string]>([
    ['our block id', { ...certificate, blockId: other }, 'INCLUSION'],
    ['our height', { ...certificate, height: (certificate.height + 1) as Height }, 'INCLUSION'],
    ['the hash of our block', withComet({ bodyHash: other }), 'INCLUSION'],
    ['the path', withComet({ path: comet.path.toReversed() }), 'INCLUSION'],
    ['its block hash', withComet({ block: { ...comet.block, hash: other } }), 'INCLUSION'],
    ['its parts', withComet({ block: { ...comet.block, partsTotal: 2 } }), 'CERTIFICATE_SIGNATURE'],
    ['the round', { ...certificate, round: (certificate.round + 1) as Round }, 'CERTIFICATE_SIGNATURE'],
    ['its height', withComet({ height: comet.height + 1 }), 'CERTIFICATE_SIGNATURE'],
    ['the period', withComet({ fromHeight: comet.fromHeight - 1 }), 'CERTIFICATE_SIGNATURE'],
    ['a time', withComet({ times: comet.times.with(3, { seconds: 1, nanos: 0 }) }), 'CERTIFICATE_SIGNATURE'],
    ['the number of times', withComet({ times: comet.times.slice(1) }), 'CERTIFICATE_FORM'],
    ['the period to a later one', withComet({ fromHeight: certificate.height + 1 }), 'CERTIFICATE_FORM'],
  ])('is refused after a change of %s', (_what, changed, code) => {
    expect(verdict(changed)).toBe(`LEDGER_${code}`);
  });

  test('is refused on another chain, with another key, and as a certificate of the embedded engine', () => {
    const { comet: _comet, ...bare } = certificate;
    expect(verdict(certificate, validators, other)).toBe('LEDGER_CERTIFICATE_SIGNATURE');
    expect(verdict(certificate, validators.with(1, validatorOf('zeta')))).toBe('LEDGER_CERTIFICATE_SIGNATURE');
    expect(verdict(bare)).toBe('LEDGER_CERTIFICATE_SIGNATURE');
  });

  test('counts for a node only where its own state puts that height', () => {
    const context = { chain, voteKeys: validators.map(({ voteKey }) => voteKey), verify: nativeBackend.verifyEd25519 };
    const at = (position?: CometPosition, given = certificate): string =>
      codeOf(() => verifyCertificate({ ...context, comet: position }, given));
    const message = signBytes(chain, { type: 'precommit', ...certificate });
    const signatures = signers.map((signer, validator) => ({ validator, signature: signer.sign(message) }));
    const { comet: _comet, ...embedded } = { ...certificate, signatures };
    expect([at(comet), at(undefined, embedded)]).toEqual(['accepted', 'accepted']);
    expect(at({ ...comet, height: comet.height + 1 })).toBe('LEDGER_CERTIFICATE_ENGINE');
    expect(at({ ...comet, fromHeight: 2 })).toBe('LEDGER_CERTIFICATE_ENGINE');
    expect(at(comet, embedded)).toBe('LEDGER_CERTIFICATE_ENGINE');
    expect(at(undefined, { ...embedded, comet })).toBe('CONSENSUS_CERTIFICATE_INVALID');
  });

  test('leaves out who was absent or voted for no block', () => {
    const [first, second, ...rest] = signedHeader.commit.signatures;
    const absent = { block_id_flag: 1, validator_address: '', timestamp: '0001-01-01T00:00:00Z', signature: null };
    const of = (...signatures: unknown[]) =>
      certificateOfCommit({ ...signedHeader, commit: { ...signedHeader.commit, signatures } }, txs, validators, sha256);
    expect(verdict(of(absent, second, ...rest))).toBe('accepted');
    expect(verdict(of({ ...first, block_id_flag: 3 }, absent, ...rest))).toBe('LEDGER_CERTIFICATE_QUORUM');
    expect(codeOf(() => of({ ...first, timestamp: 'yesterday' }))).toBe('LEDGER_COMETBFT_FORM');
  });

  test.each([
    '0001-01-01T00:00:00Z',
    '1969-12-31T23:59:59Z',
    '2024-02-29T12:00:00Z',
    '2100-03-01T00:00:00Z',
    '9999-12-31T23:59:59Z',
  ])('keeps any time that a validator may sign: %s', (text) => {
    const signatures = signedHeader.commit.signatures.map((one) => ({ ...one, timestamp: text.replace('Z', '.05Z') }));
    const commit = { ...signedHeader.commit, signatures };
    const bytes = encodeCertificate(certificateOfCommit({ ...signedHeader, commit }, txs, validators, sha256));
    expect(decodeCertificate(bytes).comet?.times[0]).toEqual({ seconds: Date.parse(text) / 1000, nanos: 50_000_000 });
  });

  test('has votes that evidence can use', () => {
    const { signatures, ...commit } = signedHeader.commit;
    const chainId = signedHeader.header.chain_id;
    const { address, bytes, signature } = signedVoteOf({ type: 2, ...commit, ...signatures[0] }, chainId);
    const { voteKey } = validators.find((one) => cometAddressOf(one.voteKey, sha256) === address) as Validator;
    expect(nativeBackend.verifyEd25519(voteKey, bytes, signature)).toBe(true);
    expect(readCometVote(bytes)).toMatchObject({ type: 2, height: comet.height, round: certificate.round, chainId });
    expect(readCometVote(Uint8Array.of(...bytes, 0))).toBeUndefined();
  });
});

test('a precommit that only ZIP 215 accepts counts, as it does in CometBFT', () => {
  const made = cometCertificate(chain, certificate, comet, [cofactoredSigner('alpha vote'), signers[1], signers[2]]);
  expect(verdict(made)).toBe('accepted');
  const strict = { ...crypto, verifyZip215: () => false };
  expect(codeOf(() => verifyCertificateAt(made, validators, chain, strict, comet))).toBe(
    'LEDGER_CERTIFICATE_SIGNATURE',
  );
});

describe('the two transactions of a CometBFT block', () => {
  test('name our block, and hold it with the changes of the vote keys', () => {
    expect(encodeCometTransactions(block, validators, validators, sha256)).toEqual(txs);
    expect(txs[0]).toEqual(fromHex(block.header.height.toString(16).padStart(16, '0') + blockId));
    const next = validators.with(1, validatorOf('zeta'));
    expect(decodeCometTransactions(encodeCometTransactions(block, validators, next, sha256), sha256).updates).toEqual([
      { voteKey: validatorOf('beta').voteKey, power: 0 },
      { voteKey: validatorOf('zeta').voteKey, power: 10 },
    ]);
  });

  test('are refused in any other form', () => {
    const [reference, body] = txs as [Uint8Array, Uint8Array];
    const powerful = Uint8Array.of(0, 1, ...fromHex(other), 99, ...body.subarray(2));
    for (const wrong of [[], [reference], [reference, body, body], [reference.with(7, 0), body], [reference, powerful]])
      expect(codeOf(() => decodeCometTransactions(wrong, sha256))).toBe('LEDGER_COMETBFT_FORM');
  });
});
