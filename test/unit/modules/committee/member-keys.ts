import type { Signer } from '../../../../src/ports/crypto.ts';
import { toBase64 } from '../../../../src/codec/index.ts';
import { rotationBytes } from '../../../../src/modules/committee/key-rotation.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Member } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { sha256, signerByKey, signerOf, type TestChain } from '../../state-machine/test-chain.ts';

export const memberOf = (chain: TestChain, org: string, name: string): Member =>
  chain.app.organisation(org as OrgId)?.members.find((member) => member.name === name) as Member;

/** The verdict on a transaction that any key may have signed. */
export function verdict(chain: TestChain, payload: Parameters<TestChain['sign']>[0], key: string): string {
  const tx = chain.sign(payload, signerOf(key));
  const check = chain.app.checkTx(tx, chain.nowMs);
  const result = chain.block(tx).txs[0]?.result;
  return result === undefined ? (check.ok ? 'DROPPED' : check.code) : `${result.decision} ${result.code}`;
}

export const freeze = (chain: TestChain, org: string, who: string, by = who, key = `${by} of ${org}`): string =>
  verdict(chain, { kind: 'key-freeze', org: org as OrgId, member: by, who, key: signerOf(key).publicKey }, key);

/** With the proof of the next key; the current one has yet to sign it. */
export function rotationTo(chain: TestChain, org: string, name: string, next: Signer) {
  const [from, to] = [memberOf(chain, org, name).key, next.publicKey];
  const bytes = rotationBytes({ chain: chain.app.genesisHash, owner: `${org}/${name}`, purpose: 'member', from, to });
  return { kind: 'member-key' as const, org: org as OrgId, member: name, to, proof: toBase64(next.sign(bytes)) };
}

export function rotate(chain: TestChain, org: string, name: string, next: string): string {
  const { key: from } = memberOf(chain, org, name);
  const payload = rotationTo(chain, org, name, signerOf(next));
  const result = chain.block(chain.sign(payload, signerByKey(from))).txs[0]?.result;
  return result === undefined ? 'DROPPED' : `${result.decision} ${result.code}`;
}

/** A vote for another key of a member, as it is now. */
export function newKey(chain: TestChain, org: string, name: string, next: string): ConfigChange {
  const before = memberOf(chain, org, name);
  const { frozen: _frozen, ...member } = { ...before, key: signerOf(next).publicKey };
  return { type: 'member-put', org: org as OrgId, member, replaces: versionHash(sha256, before) };
}

/** Proposed by ann of the first of these organisations, and approved by their members until it is decided; returns its state, or why there is none. */
export function decideByAll(chain: TestChain, config: readonly ConfigChange[], orgs: readonly string[]): string {
  const proposed = chain.configure(orgs[0] ?? '', config);
  if (proposed !== 'DONE OK') return proposed;
  const id = chain.app.liveProposals().at(-1)?.id ?? 0;
  for (const member of ['ann', 'bob'])
    for (const org of orgs) if (chain.state(id) === 'OPEN') chain.vote(org, id, { member });
  return chain.state(id);
}

export function votesRequired(chain: TestChain, org: string, next: number): ConfigChange {
  const from = chain.app.organisation(org as OrgId)?.votesRequired ?? 0;
  return { type: 'votes-required-put', org: org as OrgId, from, votesRequired: next };
}

export function removal(chain: TestChain, org: string, name: string): ConfigChange {
  return { type: 'member-delete', org: org as OrgId, name, replaces: versionHash(sha256, memberOf(chain, org, name)) };
}

export function withRoles(chain: TestChain, org: string, name: string, roles: Member['roles']): ConfigChange {
  const before = memberOf(chain, org, name);
  const member = { name, key: before.key, roles };
  return { type: 'member-put', org: org as OrgId, member, replaces: versionHash(sha256, before) };
}
