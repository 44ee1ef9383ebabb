// This file decides which members get a body from this node: auditors, those who vote on such a write, and its author.
// A proposal adds its voters, but only to the bodies that its proposer may read, because anybody can copy a hash from
// the log into a proposal.

import * as z from 'zod';
import { canonicalJson, decodeWith, fromHex, parseJson, toHex } from '../../codec/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { KEY, userBindingKey } from '../../execution/state-keys.ts';
import { ownerOf } from '../../governance/teams/owners.ts';
import { TEAMS_KEY } from '../../modules/committee/state-keys.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import { ANYBODY, BODY_TIMEOUT_MS, nodesOfCluster, type Bodies, type ProposedBody } from '../../replica/bodies.ts';
import { stateDocument } from '../../replica/state-document.ts';
import { hash as hashSchema, name as nameSchema, orgId } from '../../schema/scalars.ts';
import type { ClusterId, Hash, OrgId } from '../../types/brand.ts';
import type { ChangeAttestation } from '../../types/change.ts';
import {
  AUDITORS,
  isReaderName,
  memberAsReader,
  namesOfReader,
  PROPOSERS,
  VOTERS,
  votersOn,
  votersOnWrite,
} from '../../governance/members/readers.ts';
import { readersOfUnmarked } from './unmarked-bodies.ts';

/** Asks a peer for a body, which it sends only if the named member may read it there. */
export const MEMBERS_BODY_METHOD = 'members-body';
const questionSchema = z.strictObject({ hash: hashSchema, org: orgId, member: nameSchema });

const { sha256 } = nativeBackend;

interface Deps {
  readonly org: OrgId;
  readonly reader: Pick<LedgerReader, 'stateGet' | 'policies' | 'organisation' | 'isErased' | 'evaluate' | 'proposal'>;
  readonly store: Pick<NodeDatabase, 'bodyInfo' | 'getBody' | 'index' | 'readLeaf'>;
  readonly network: Pick<PeerNetwork, 'connected' | 'request'>;
  readonly bodies: () => Pick<Bodies, 'find' | 'serve' | 'proposalsNaming' | 'copyFromReplicas'>;
}

export class BodyReaders {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The readers of a write that a webhook decides now. */
  ofWrite(change: ChangeAttestation, usesTicket = false): readonly string[] {
    const { reader } = this.#deps;
    const voters = votersOnWrite(this.#deps.reader.policies(), change.attributes);
    if (voters.length === 0) return [AUDITORS];
    const evaluation = reader.evaluate(change);
    const approved = evaluation.kind === 'approved' ? reader.proposal(evaluation.proposal) : undefined;
    const isOwned =
      ownerOf(this.#deps.reader.policies(), change.attributes.cluster, change.attributes.namespace) !== undefined;
    return [
      AUDITORS,
      ...voters,
      // All voters may ratify what was done in an emergency, unless a team owns the namespace.
      ...((usesTicket || evaluation.kind === 'emergency') && !isOwned ? [VOTERS] : []),
      ...this.#boundTo(change.attributes.cluster, change.attributes.user),
      ...(approved === undefined ? [] : this.#authorsOf(approved)),
    ];
  }

  /** Throws BODY_ERASED, BODY_FORBIDDEN or BODY_UNKNOWN. */
  async read(org: OrgId, member: string, hash: Hash): Promise<Uint8Array> {
    const { reader, store } = this.#deps;
    const bodies = this.#deps.bodies();
    if (reader.isErased(hash)) throw new ChainError('BODY_ERASED', { hash });
    await bodies.copyFromReplicas(hash);
    const allowed = this.#mayRead(org, member, hash) ? await bodies.find(hash) : undefined;
    if (allowed !== undefined) return allowed;
    // The vote can begin before this node has stored the bodies of the proposal for its voters.
    const names = this.#namesOf(org, member);
    for (const proposal of bodies.proposalsNaming(hash)) {
      const isReader = this.#readersOf(proposal).some((name) => names.includes(name));
      const bytes = isReader && proposal.electors.includes(org) ? await this.#passedOn(proposal, hash) : undefined;
      if (bytes !== undefined) return bytes;
    }
    if (store.bodyInfo(hash) === undefined || this.#mayRead(org, member, hash))
      throw new ChainError('BODY_UNKNOWN', { hash });
    throw new ChainError('BODY_FORBIDDEN', { hash, org: `${org}/${member}` });
  }

  /** A body that the proposal names, and who may read it because of that. Undefined if no connected node has it. */
  async proposed(proposal: Proposal, hash: Hash): Promise<ProposedBody | undefined> {
    const { org, store, bodies } = this.#deps;
    const passed = await this.#passedOn(proposal, hash);
    if (passed !== undefined) return { bytes: passed, readers: [...proposal.electors, ...this.#readersOf(proposal)] };
    // Either it is not the proposer's, or its node runs an earlier release, which serves the voters itself.
    const bytes = await bodies().find(hash);
    return bytes && { bytes, readers: store.bodyInfo(hash) === undefined ? [org, AUDITORS] : [] };
  }

  /** Whether this node knows that the voters of the proposal may read a body that it names. */
  passesOn({ origin, requester: { org, member } }: Proposal, hash: Hash): boolean {
    // The chain takes the changes of a refusal from their records.
    return origin === 'refusal' || (org !== null && member !== null && this.#mayRead(org, member, hash));
  }

  /** Answers `MEMBERS_BODY_METHOD`. The asking node belongs to the organisation `from`, which must be allowed to have the body too. */
  serve(from: OrgId, request: Uint8Array): Uint8Array {
    const { hash, org, member } = decodeWith(questionSchema, parseJson(request), MEMBERS_BODY_METHOD);
    const bytes = this.#deps.bodies().serve(from, fromHex(hash));
    if (!this.#mayRead(org, member, hash)) throw new ChainError('BODY_FORBIDDEN', { hash, org: `${org}/${member}` });
    return bytes;
  }

  /** A peer must send the body, and not just agree. A node that lies then reveals only what it has anyway. */
  async #passedOn(proposal: Proposal, hash: Hash): Promise<Uint8Array | undefined> {
    const { network, bodies, reader } = this.#deps;
    if (this.passesOn(proposal, hash)) return bodies().find(hash);
    if (reader.isErased(hash)) return undefined;
    const { org, member } = proposal.requester;
    const question = canonicalJson({ hash, org, member });
    for (const peer of network.connected()) {
      const bytes = await network.request(peer, MEMBERS_BODY_METHOD, question, BODY_TIMEOUT_MS).catch(() => null);
      if (bytes !== null && toHex(sha256(bytes)) === hash) return bytes;
    }
    return undefined;
  }

  #mayRead(org: OrgId, member: string, hash: Hash): boolean {
    const stored = this.#deps.store.bodyInfo(hash)?.orgs ?? [];
    if (stored.includes(ANYBODY) || stored.includes(memberAsReader(org, member))) return true;
    if (!stored.includes(org)) return false;
    const names = this.#namesOf(org, member);
    const isAmong = (readers: readonly string[]): boolean => readers.some((name) => names.includes(name));
    return isAmong([AUDITORS, ...stored]) || (!stored.includes(AUDITORS) && isAmong(this.#ofUnmarked(hash, stored)));
  }

  #ofUnmarked(hash: Hash, stored: readonly string[]): readonly string[] {
    const { store, reader } = this.#deps;
    const bytes = store.getBody(hash);
    if (bytes === undefined) return [];
    const all = stateDocument(reader, KEY.clusters) ?? [];
    const named = all.filter((cluster) => stored.includes(nodesOfCluster(cluster)));
    const voters = readersOfUnmarked(store, this.#deps.reader.policies(), {
      hash,
      bytes,
      clusters: named.length > 0 ? named : all,
    });
    // A pipeline must be able to apply what it proposed before the upgrade, and nothing says which one proposed it.
    const isOldProposal = voters.length > 0 && named.length === 0 && !stored.some(isReaderName);
    return isOldProposal ? [...voters, PROPOSERS] : voters;
  }

  #namesOf(org: OrgId, name: string): readonly string[] {
    const { reader } = this.#deps;
    const own = reader.organisation(org);
    const member = own?.members.find((one) => one.name === name);
    return own && member ? namesOfReader(own, member, stateDocument(reader, TEAMS_KEY) ?? []) : [];
  }

  #readersOf(proposal: Proposal): readonly string[] {
    return [AUDITORS, ...proposal.requirements.flatMap(votersOn), ...this.#authorsOf(proposal)];
  }

  /** Its proposer, and the member whom it names to apply it. */
  #authorsOf({ requester: { org, member }, cluster, grants }: Proposal): readonly string[] {
    return [
      ...(org === null || member === null ? [] : [memberAsReader(org, member)]),
      ...(grants?.applier === undefined ? [] : this.#boundTo(cluster as ClusterId, grants.applier)),
    ];
  }

  #boundTo(cluster: ClusterId, user: string): readonly string[] {
    const binding = stateDocument(this.#deps.reader, userBindingKey(sha256, cluster, user));
    return binding === undefined || binding.member === null ? [] : [memberAsReader(binding.org, binding.member)];
  }
}
