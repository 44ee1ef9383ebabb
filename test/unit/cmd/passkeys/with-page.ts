/** The plugin in a company with a voting page. The tests sign what the page would, with a passkey in software. */
import { expect } from 'vitest';
import { signMemberDescriptor } from '../../../../src/client/descriptor.ts';
import { passkeyCode, readLink } from '../../../../src/client/passkey-link.ts';
import { toBase64 } from '../../../../src/codec/index.ts';
import { enrolmentBytes } from '../../../../src/ledger/passkey-link.ts';
import { invitationChange } from '../../../../src/modules/committee/passkeys/invitations.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import type { PasskeyLink } from '../../../../src/types/passkey.ts';
import { passkeySigner } from '../../crypto/passkey-signer.ts';
import { sha256, signerOf } from '../../state-machine/test-chain.ts';
import { company } from '../committee/company.ts';
import { keyFile } from '../fake-terminal.ts';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const PAGE_URL = 'https://vote.alpha.example';
const ALPHA = 'alpha' as OrgId;

export async function withPage() {
  const alpha = company();
  const { chain, world, run } = alpha;
  const org = (): Organisation => chain.app.organisation(ALPHA) as Organisation;
  const as = (who: string, ...words: string[]) => world.run(...words, '--key', keyFile(world, `${who} of alpha`));

  function file(name: string, content: string | Uint8Array): string {
    writeFileSync(join(world.home, name), content);
    return join(world.home, name);
  }

  function opened(url: string, telephone: string) {
    const { origin, hash } = new URL(url.trim());
    const link = readLink(hash.slice(1)) as PasskeyLink;
    const passkey = passkeySigner(telephone, origin);
    const proof = toBase64(passkey.sign(enrolmentBytes(chain.app.genesisHash, ALPHA, link.member, passkey.publicKey)));
    return { link, proof, key: passkey.publicKey };
  }

  /** Uses the link of `keys passkey`. Returns the code that the telephone shows. */
  function enrol(url: string, telephone: string): string {
    const used = opened(url, telephone);
    expect(chain.verdict({ kind: 'passkey-offer', org: ALPHA, member: 'page', ...used })).toMatch(/^DONE/);
    return passkeyCode(used.key);
  }

  /** Ann invites somebody, who opens the link. */
  async function invite(name: string, flags: readonly string[] = [], telephone = name) {
    const { out, err } = await run('invite', name, '--link', '--yes', ...flags);
    expect(out, err).toContain('/enrol#');
    const { key, ...enrolment } = opened(out, telephone);
    expect(chain.configure(ALPHA, [invitationChange(sha256, org(), enrolment, key)], 'page')).toMatch(/^DONE/);
    const { out: id } = await world.run('proposals', '-o=jsonpath={.items[*].id}');
    return { id: Math.max(...id.split(' ').map(Number)), code: passkeyCode(key) };
  }

  const signer = signerOf('page of alpha');
  const member = { name: 'page', key: signer.publicKey, roles: ['page' as const] };
  const descriptorFile = file('page.json', signMemberDescriptor({ org: ALPHA, member }, signer));
  const pageReview = await alpha.decide('page', `${PAGE_URL}/`, '-f', descriptorFile);
  return { ...alpha, org, as, file, enrol, invite, pageReview };
}

/** Bob has added a passkey, and dave has nothing else. */
export async function withPasskeys() {
  const alpha = await withPage();
  const code = alpha.enrol((await alpha.as('bob', 'keys', 'passkey', '--no-wait')).out, 'bob');
  expect((await alpha.as('bob', 'keys', 'passkey', '--yes', `--code=${code}`)).code).toBe(0);
  alpha.approve((await alpha.invite('dave')).id);
  return alpha;
}
