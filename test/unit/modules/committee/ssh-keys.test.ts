import { describe, expect, test } from 'vitest';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { keysOf, signDescriptor } from '../../../../src/ledger/descriptor.ts';
import { validateGenesis } from '../../../../src/ledger/genesis-rules.ts';
import type { Signer } from '../../../../src/ports/crypto.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import type { Member } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import {
  alone,
  CLUSTER,
  genesisOf,
  hashOf,
  sha256,
  signerByKey,
  signerOf,
  validatorOf,
} from '../../state-machine/test-chain.ts';
import { FIDO_ED25519, FIDO_P256, P256, sshSigner } from '../../crypto/ssh-signer.ts';
import { fix, ticketed, use } from '../emergency/tickets.ts';
import { freeze, newKey, rotationTo } from './member-keys.ts';
import { decide } from './set-changes.ts';

const token = sshSigner(FIDO_P256, 'zoe');
const memberWith = ({ publicKey: key }: Signer, i = 0): Member => ({ name: `zoe-${i}`, key, roles: ['member'] });
const put = (signer: Signer, i = 0): ConfigChange => ({
  type: 'member-put',
  org: 'beta' as OrgId,
  member: memberWith(signer, i),
  replaces: null,
});
const INVALID = 'REFUSED GOVERNANCE_CONFIG_INVALID';

function joining(
  signers: readonly Signer[],
  validator = validatorOf('epsilon'),
  by = keysOf(validator).map(signerByKey),
): ConfigChange {
  const content = {
    org: validator.org,
    validator,
    votesRequired: 1,
    members: signers.map(memberWith),
    apiCa: '',
    webhookCa: '',
  };
  return { type: 'validator-join', descriptor: utf8Decode(signDescriptor(content, by, sha256)), replaces: null };
}

function checkGenesis(appVersion: number, ...signers: readonly Signer[]): void {
  const genesis = genesisOf({ appVersion });
  const orgs = genesis.orgs.map((org, i) =>
    i > 0 ? org : { ...org, members: [...org.members, ...signers.map(memberWith)] },
  );
  validateGenesis({ ...genesis, orgs }, (key) => nativeBackend.isRegistrableKey(key));
}

describe('P9: rules 7', () => {
  test('have no block with a key or signature that earlier releases cannot read', () => {
    const chain = ticketed({ appVersion: 7 });
    const attestation = { ...fix(), admissionUid: 'review' };
    const txs = [
      chain.sign(chain.ballot('beta', 1), sshSigner('ssh-ed25519', 'ann of beta')),
      chain.sign({ ...rotationTo(chain, 'beta', 'ann', signerOf('next')), to: token.publicKey }),
      chain.sign(rotationTo(chain, 'beta', 'ann', sshSigner('ssh-ed25519', 'next'))),
      chain.sign({
        kind: 'mutation',
        node: 'alpha' as ValidatorId,
        attestation,
        ticket: use(chain, { signature: '0'.repeat(138) }),
      }),
    ];
    for (const tx of txs) expect(chain.app.checkTx(tx, chain.nowMs)).toMatchObject({ code: 'LEDGER_RULES' });
    expect(chain.block(...txs).txs).toEqual([]);
    expect(chain.configure('alpha', [put(token)])).toBe('LEDGER_RULES');
    expect(() => checkGenesis(7, token)).toThrow('needs appVersion 8');
  });

  test('refuse a joining member with a token like a malformed descriptor', () => {
    const chain = alone({ appVersion: 7 });
    const malformed = chain.configure('alpha', [{ type: 'validator-join', descriptor: '{}', replaces: null }]);
    expect(chain.configure('alpha', [joining([token])])).toBe(malformed);
    expect(decide(alone(), [joining([token])])).toBe('EXECUTED');
  });
});

test.each([
  ['of another type', sshSigner(P256, 'zoe')],
  ['of another application', sshSigner(FIDO_P256, 'zoe', { application: 'ssh:other' })],
  ['of a key file', sshSigner(FIDO_ED25519, 'ann of alpha')],
  ['of a node', sshSigner(FIDO_ED25519, 'alpha tx')],
])('no key is registered twice: the twin %s', (_what, twin) => {
  expect(() => checkGenesis(8, token, twin)).toThrow(expect.objectContaining({ code: 'LEDGER_GENESIS_KEY_REUSED' }));
  const chain = alone();
  expect(chain.configure('alpha', [joining([token, twin])])).toBe(INVALID);
  expect(decide(chain, [put(token)])).toBe('EXECUTED');
  expect(chain.configure('alpha', [put(twin, 1)])).toBe(INVALID);
  expect(chain.verdict(rotationTo(chain, 'beta', 'bob', twin))).toBe('REFUSED LEDGER_KEY_ROTATION');
});

test('a frozen key does not come back as a FIDO key', () => {
  const chain = alone();
  freeze(chain, 'beta', 'bob');
  const replace = (name: string): string => {
    const member = { ...memberWith(sshSigner(FIDO_ED25519, name)), name: 'bob' };
    return decide(chain, [{ ...newKey(chain, 'beta', 'bob', name), member } as ConfigChange]);
  };
  expect([replace('bob of beta'), replace('a new token')]).toEqual([INVALID, 'EXECUTED']);
});

test('nodes have only plain Ed25519 keys and signatures', () => {
  const chain = alone();
  const payload = {
    kind: 'cluster-key',
    node: 'alpha' as ValidatorId,
    cluster: CLUSTER,
    keyId: hashOf('key'),
  } as const;
  const signer = sshSigner('ssh-ed25519', 'alpha tx');
  expect(() => chain.sign(payload, signer)).toThrow('alg');
  expect(() => chain.sign(payload, { ...signer, algorithm: 'ed25519' })).toThrow('sig of the signature is malformed');
  const others = ['vote', 'tls', 'checkpoint'].map((purpose) => signerOf(`epsilon ${purpose}`));
  for (const tx of [token, sshSigner('ssh-ed25519', 'epsilon tx')]) {
    const change = joining([signerOf('zoe')], { ...validatorOf('epsilon'), txKey: tx.publicKey }, [...others, tx]);
    expect(chain.configure('alpha', [change])).toContain('LEDGER_DESCRIPTOR');
  }
});
