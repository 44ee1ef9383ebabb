import { expect, test } from 'vitest';
import { signBytes } from '../../../src/consensus/index.ts';
import { openStore } from '../../../src/db/index.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { blockIdOf, certificateHashOf, validatorsHashOf } from '../../../src/ledger/index.ts';
import { firstProblemIn } from '../../../src/operate/backup/verify.ts';
import type { ExecutedBlock } from '../../../src/ports/application.ts';
import { committedBlock } from '../../../src/replica/blocks/commit-pipeline.ts';
import type { BlockHeader, Certificate } from '../../../src/types/chain.ts';
import { rotation, settled } from '../modules/committee/set-changes.ts';
import { DecidedChain, temporaryFolder } from '../replica/snapshot/snapshot-fixture.ts';
import { alone, hashOf, sha256, signerByKey } from '../state-machine/test-chain.ts';

type Stored = readonly [ExecutedBlock, Certificate];

const chain = alone().ready();
chain.run(rotation(chain, 'alpha', 'checkpoint'));
settled(chain);
const { genesis, decided } = new DecidedChain(chain).grow(3);
const all = chain.blocks.map((executed, at): Stored => [executed, decided[at]?.certificate as Certificate]);
/** The height of the last block of the first validator set. */
const HANDOVER =
  1 + chain.blocks.findIndex(({ block: { header } }) => header.validatorsHash !== header.nextValidatorsHash);

async function problemIn(blocks: readonly Stored[], of = genesis): Promise<string | undefined> {
  const dir = temporaryFolder();
  const store = await openStore(dir, { chain: genesis.hash });
  await Promise.all(blocks.map(([executed, certificate]) => store.commitBlock(committedBlock(executed, certificate))));
  await store.close();
  return firstProblemIn(dir, of, () => undefined);
}

const at = (height: number): Stored => all[height - 1] as Stored;

function unsigned(certificate: Certificate): Certificate {
  const signatures = certificate.signatures.map((one) => ({ ...one, signature: one.signature.toReversed() }));
  return { ...certificate, signatures };
}

/** The chain up to `height`, whose last block was changed and signed again by today's validators. */
function rewritten(height: number, changes: Partial<BlockHeader>, lastCertificate = at(height - 1)[1]): Stored[] {
  const [executed, certificate] = at(height);
  const lastCertificateHash = certificateHashOf(lastCertificate, sha256);
  const header = { ...executed.block.header, lastCertificateHash, ...changes };
  const blockId = blockIdOf(header, sha256);
  const message = signBytes(genesis.hash, {
    type: 'precommit',
    height: header.height,
    round: certificate.round,
    blockId,
  });
  const signatures = chain.app
    .info()
    .validators.map(({ voteKey }, validator) => ({ validator, signature: signerByKey(voteKey).sign(message) }));
  return [
    ...all.slice(0, height - 2),
    [at(height - 1)[0], lastCertificate],
    [
      { ...executed, blockId, block: { ...executed.block, header, lastCertificate } },
      { ...certificate, blockId, signatures },
    ],
  ];
}

test('P3: a backup of a chain whose validators have changed is sound', async () => {
  expect(await problemIn(all)).toBeUndefined();
  expect(await problemIn(rewritten(HANDOVER + 1, {}))).toBeUndefined();
});

test.each([1, HANDOVER, all.length])(
  'P3: a backup with a damaged certificate of height %i is refused',
  async (height) => {
    const [executed, certificate] = at(height);
    expect(await problemIn(all.with(height - 1, [executed, unsigned(certificate)]))).toContain(`height ${height}: `);
  },
);

test('P3: a backup is refused unless the validators before have handed over to its last ones', async () => {
  expect(await problemIn(rewritten(HANDOVER + 1, {}, unsigned(at(HANDOVER)[1])))).toContain(`height ${HANDOVER}: `);
  const validatorsHash = validatorsHashOf(chain.app.info().validators, sha256);
  expect(await problemIn(rewritten(HANDOVER, { validatorsHash }))).toContain('other validators than this one names');
  const other = { ...genesis, genesis: { ...genesis.genesis, validators: genesis.genesis.validators.slice(1) } };
  expect(await problemIn(all, other)).toContain('not those of the genesis');
});

test('P3: a backup is refused if a block has other transactions than its header says, or later rules', async () => {
  expect(await problemIn(rewritten(all.length, { txRoot: hashOf('other') }))).toContain(`height ${all.length}: `);
  expect(await problemIn(rewritten(all.length, { appVersion: APP_VERSION_NEWEST + 1 }))).toContain('a newer release');
});
