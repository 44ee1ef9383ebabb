import { toBase64 } from '../../../../../src/codec/index.ts';
import { nextSequence } from '../../../../../src/governance/members/passkeys.ts';
import { enrolmentBytes, LINK_LIFE_MS, linkBytes } from '../../../../../src/ledger/passkey-link.ts';
import { versionHash } from '../../../../../src/ledger/version-hash.ts';
import { invitationChange } from '../../../../../src/modules/committee/passkeys/invitations.ts';
import { configProposal } from '../../../../../src/modules/proposals/config-proposal.ts';
import type { Signer } from '../../../../../src/ports/crypto.ts';
import type { OrgId } from '../../../../../src/types/brand.ts';
import type { Organisation } from '../../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../../src/types/config-change.ts';
import type { Enrolment, PasskeyLink } from '../../../../../src/types/passkey.ts';
import { passkeySigner } from '../../../crypto/passkey-signer.ts';
import { sha256, signerOf, type TestChain } from '../../../state-machine/test-chain.ts';

export const ORIGIN = 'https://vote.alpha.example';
export const phoneOf = (name: string, origin = ORIGIN): Signer => passkeySigner(name, origin);

/** What people do with the page of one organisation. Each act returns the chain's verdict. */
export class Page {
  readonly #chain: TestChain;
  readonly #org: OrgId;

  constructor(chain: TestChain, org = 'alpha') {
    this.#chain = chain;
    this.#org = org as OrgId;
  }

  get own(): Organisation {
    return this.#chain.app.organisation(this.#org) as Organisation;
  }

  registration(url = ORIGIN, name = 'page'): ConfigChange {
    const before = this.own.members.find((member) => member.name === name);
    const member = { name, key: signerOf(`${name} of ${this.#org}`).publicKey, roles: ['page' as const], url };
    return { type: 'member-put', org: this.#org, member, replaces: before ? versionHash(sha256, before) : null };
  }

  link(by: string, more: Partial<PasskeyLink> = {}, signer = signerOf(`${by} of ${this.#org}`)): PasskeyLink {
    const terms = { by, member: by, teams: [], notAfterMs: this.#chain.nowMs + LINK_LIFE_MS, ...more };
    return { ...terms, signature: toBase64(signer.sign(linkBytes(this.#chain.app.genesisHash, this.#org, terms))) };
  }

  enrolment(link: PasskeyLink, phone: Signer): Enrolment {
    const trial = enrolmentBytes(this.#chain.app.genesisHash, this.#org, link.member, phone.publicKey);
    return { link, proof: toBase64(phone.sign(trial)) };
  }

  offer(link: PasskeyLink, phone = phoneOf(link.member), member = 'page'): string {
    const enrolment = this.enrolment(link, phone);
    return this.#chain.verdict({ kind: 'passkey-offer', org: this.#org, member, key: phone.publicKey, ...enrolment });
  }

  confirm(member: string, phone = phoneOf(member)): string {
    return this.#chain.verdict({ kind: 'passkey-add', org: this.#org, member, key: phone.publicKey });
  }

  enrol(member: string, phone = phoneOf(member)): string {
    const offered = this.offer(this.link(member), phone);
    return offered === 'DONE OK' ? this.confirm(member, phone) : offered;
  }

  lose(member: string): string {
    return this.#chain.verdict({ kind: 'passkey-remove', org: this.#org, member });
  }

  invitation(link: PasskeyLink, phone = phoneOf(link.member)): ConfigChange {
    return invitationChange(sha256, this.own, this.enrolment(link, phone), phone.publicKey);
  }

  propose(config: readonly ConfigChange[], member = 'page'): string {
    return this.#chain.verdict({ ...configProposal(config, `page ${this.#chain.nowMs}`), org: this.#org, member });
  }

  ballot(id: number, member: string, more: Parameters<TestChain['vote']>[2] = {}, phone = phoneOf(member)): Uint8Array {
    const sequence = nextSequence(this.#chain.proposal(id), { org: this.#org, member });
    return this.#chain.sign(this.#chain.ballot(this.#org, id, { member, sequence, ...more }), phone);
  }

  vote(...ballot: Parameters<Page['ballot']>): string {
    return this.send(this.ballot(...ballot));
  }

  send(tx: Uint8Array): string {
    const check = this.#chain.app.checkTx(tx, this.#chain.nowMs);
    const result = this.#chain.block(tx).txs[0]?.result;
    if (result !== undefined) return `${result.decision} ${result.code}`;
    return check.ok ? 'DROPPED' : check.code;
  }
}

/** Gives a namespace to the team of its name. With a cap, it allows passkeys. */
export function policyWithCap(chain: TestChain, namespace: string, passkeys: number): ConfigChange {
  const approvers = [{ teams: [namespace] }, { teams: [namespace], author: true }];
  const require = { approvers, excludeAuthor: 'none', passkeys };
  const spec = { clusters: ['*'], match: [{ namespaces: [namespace] }], owner: namespace, require };
  const replaces = chain.policies().find(({ name }) => name === namespace)?.digest ?? null;
  return { type: 'policy-put', name: namespace, spec, replaces };
}
