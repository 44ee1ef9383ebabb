import { join } from 'node:path';
import { expect } from 'vitest';
import { enrolmentBytes, linkBytes } from '../../../../src/ledger/passkey-link.ts';
import { invitationChange } from '../../../../src/modules/committee/passkeys/invitations.ts';
import type { BallotChoice } from '../../../../src/modules/proposals/types.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Enrolment } from '../../../../src/types/passkey.ts';
import { passkeySigner, type Passkey } from '../../crypto/passkey-signer.ts';
import { ALPHA, company, decideBy, newestProposal } from '../../modules/committee/company.ts';
import { persisted, sha256, signerOf } from '../../state-machine/test-chain.ts';
import { keyFile } from '../fake-terminal.ts';
import { Audited, gated } from '../report/quarter.ts';

export const PAGE = 'https://vote.acme.example';
export const PEOPLE = ['ann', 'bob', 'cat', 'dan'];

export const shopPolicy = (passkeys?: number): object => ({
  clusters: ['*'],
  match: [{ namespaces: ['shop'] }],
  require: { approvals: 1, signedAuthor: true, ...(passkeys !== undefined && { passkeys }) },
});

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

/** A company with a page. A change in `shop` needs two approvals, of which one may come from a passkey. */
export class PasskeyCompany extends Audited {
  #exports = 0;

  constructor(votesRequired = 2) {
    super(...gated(company(PEOPLE, { votesRequired, policies: [{ name: 'shop', spec: shopPolicy(1) }] }).genesis));
    const page = { name: 'page', key: signerOf('page of alpha').publicKey, roles: ['page'], url: PAGE } as const;
    this.decide({ type: 'member-put', org: ALPHA, member: page, replaces: null });
  }

  decide(...config: readonly ConfigChange[]): void {
    expect(decideBy(this.chain.advance(60_000), PEOPLE, ...config)).toBe('EXECUTED');
    this.later(60_000);
  }

  #enrolment(by: string, member: string, passkey: Passkey, teams: readonly string[] = []): Enrolment {
    const { genesisHash } = this.chain.app;
    const terms = { by, member, teams, notAfterMs: this.chain.nowMs + 60_000 };
    const signature = base64(signerOf(`${by} of alpha`).sign(linkBytes(genesisHash, ALPHA, terms)));
    const proof = base64(passkey.sign(enrolmentBytes(genesisHash, ALPHA, member, passkey.publicKey)));
    return { link: { ...terms, signature }, proof };
  }

  enrol(member: string, device = 'telephone'): Passkey {
    const passkey = passkeySigner(`${device} of ${member}`, PAGE);
    const signed = { org: ALPHA, key: passkey.publicKey };
    const offer = { kind: 'passkey-offer', member: 'page', ...this.#enrolment(member, member, passkey) } as const;
    expect(this.chain.verdict({ ...offer, ...signed })).toBe('DONE OK');
    expect(this.chain.verdict({ kind: 'passkey-add', member, ...signed })).toBe('DONE OK');
    return passkey;
  }

  /** Ann invites somebody without a terminal, and her colleagues approve. */
  invite(member: string, teams: readonly string[]): Passkey {
    const { chain } = this;
    const passkey = passkeySigner(member, PAGE);
    const enrolment = this.#enrolment('ann', member, passkey, teams);
    const change = invitationChange(sha256, chain.app.organisation(ALPHA)!, enrolment, passkey.publicKey);
    expect(chain.configure('alpha', [change], 'page')).toBe('DONE OK');
    const id = newestProposal(chain);
    for (const voter of PEOPLE) chain.vote('alpha', id, { member: voter });
    expect(chain.state(id)).toBe('EXECUTED');
    this.later(60_000);
    return passkey;
  }

  lose(member: string): void {
    expect(this.chain.verdict({ kind: 'passkey-remove', org: ALPHA, member })).toBe('DONE OK');
  }

  /** Ann proposes a change. `apply` and `touch` return the index of their record. */
  propose() {
    const { chain } = this;
    const { change } = this.written('shop');
    expect(chain.advance(60_000).propose('alpha', [change])).toBe('DONE OK');
    const id = newestProposal(chain);
    chain.held(id, ['alpha']);
    const touch = (member: string, passkey: Passkey, choice: BallotChoice = 'approve'): number => {
      const ballot = chain.ballot('alpha', id, { member, choice, reason: choice === 'reject' ? 'not today' : '' });
      const [recorded] = chain.block(chain.sign(ballot, passkey)).txs;
      expect(recorded?.result.code).toBe('OK');
      return recorded!.leaf;
    };
    const apply = (): number => {
      const { leaf, result } = chain.review(change);
      expect(result.decision).toBe('ADMITTED');
      return leaf;
    };
    const approve = (member: string, sequence = 1): void =>
      expect(chain.vote('alpha', id, { member, sequence })).toBe('DONE OK');
    return { id, touch, approve, apply };
  }

  stored(record: number, as = persisted): void {
    this.chain.observe('alpha', [as(record)]);
  }

  async export(...args: readonly (string | number)[]): Promise<string> {
    const out = join(this.world.home, `export-${(this.#exports += 1)}`);
    const key = keyFile(this.world, 'ann of alpha');
    const { code, err } = await this.world.run('export', ...args.map(String), '--out', out, '--key', key);
    expect(code, err).toBe(0);
    return out;
  }
}
