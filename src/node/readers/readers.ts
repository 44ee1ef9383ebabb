/** Decides who may use the API: a port-forward to the node's pod, or a token of a key that the chain knows. */
import { indexList } from '../../api/parameters.ts';
import type { Caller } from '../../api/server.ts';
import { checkToken, openToken, refuseReader, type OpenedToken } from '../../client/read-pass.ts';
import { cometIdOfKey } from '../../config/comet-identity.ts';
import { keyIdOf, nativeBackend } from '../../crypto/index.ts';
import { organisations } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { committeeOf } from '../../governance/electors.ts';
import { isDirectory, isLeaver } from '../../governance/members/leavers.ts';
import { decodeLeaf } from '../../ledger/leaf.ts';
import { decodeTransaction } from '../../ledger/transaction.ts';
import { keysOfMember } from '../../modules/committee/member-keys.ts';
import type { Hash, PublicKeyHex } from '../../types/brand.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import { isLoopback } from './port-forward.ts';

/** A command that has just frozen, replaced or removed its own key may read for this long, because it must still verify the record of that. */
export const FINISH_MS = 30_000;
const TOKENS_MAX = 4_096;

/** Enough to verify the present state and to submit a transaction. None of these routes returns a record. */
const STATE_ROUTES = new Set([
  '/v1/head',
  '/v1/checkpoint',
  '/v1/consistency',
  '/v1/handovers',
  '/v1/state',
  '/v1/transactions',
]);

/**
 * `state` is for a sentry, and for a key that its member has replaced: if a thief did that, the owner must still be able to freeze the new key.
 * It is also for the directory, and for the members of the committee whom only the directory froze, who can still vote about members.
 */
type Right = 'log' | 'state' | 'frozen' | 'unknown';

interface Deps {
  readonly chain: Hash;
  readonly docs: ReadDocuments;
  readonly leafAt: (index: number) => Uint8Array | undefined;
  /** The sentries of this node, as ID@host:port. */
  readonly sentries: readonly string[];
  readonly trustsLoopback: boolean;
  /** Routes that need no key of the chain. */
  readonly openRoutes: readonly string[];
  /** SHA-256 of the certificates that callers of the API saw. */
  readonly audiences: () => readonly Hash[];
  readonly now: () => number;
}

interface Accepted {
  readonly opened: OpenedToken;
  readonly right: 'log' | 'state';
  readonly atMs: number;
}

function rightOfMember(org: Organisation, member: Member): Right {
  if (member.frozen !== true) return isDirectory(member) ? 'state' : 'log';
  return isLeaver(org, member.name) && committeeOf(org).includes(member) ? 'state' : 'frozen';
}

export class Readers {
  readonly #deps: Deps;
  /** By token, with the most recently used one last. This also saves verifying the signatures of each request. */
  readonly #accepted = new Map<string, Accepted>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Throws API_CREDENTIAL. */
  check(caller: Caller): void {
    const { route, authorization, socket } = caller;
    const { chain, trustsLoopback, openRoutes, audiences, now } = this.#deps;
    if (openRoutes.includes(route) || (trustsLoopback && isLoopback(socket))) return;
    const token = /^Bearer (.+)$/i.exec(authorization ?? '')?.[1];
    if (token === undefined) throw refuseReader('the request proves no key');
    const earlier = this.#accepted.get(token);
    const opened = earlier?.opened ?? openToken(chain, token);
    checkToken(opened, audiences(), now());

    const right = this.#rightOf(opened.key);
    if (right === 'log') return this.#remember(token, { opened, right, atMs: now() });
    const needsNoLog = STATE_ROUTES.has(route) || this.#asksForOwnRecord(caller, opened.key);
    const hasJustLostRight = earlier !== undefined && earlier.right !== right && now() < earlier.atMs + FINISH_MS;
    if (hasJustLostRight && (earlier.right === 'log' || needsNoLog)) return;
    const key = `the key ${keyIdOf(opened.key).slice(0, 16)}`;
    if (right === 'frozen') throw refuseReader(`${key} is frozen`);
    if (right === 'unknown') throw refuseReader(`${key} is not registered on this chain`);
    if (!needsNoLog)
      throw refuseReader(
        `${key} may not read the log: it was replaced or frozen, or belongs to a sentry or the directory`,
      );
    this.#remember(token, { opened, right, atMs: now() });
  }

  /** A command verifies the record of the transaction that it has submitted. */
  #asksForOwnRecord({ route, query }: Caller, key: PublicKeyHex): boolean {
    if (route !== '/v1/leaves') return false;
    const [index, ...others] = indexList(query);
    const bytes = index === undefined || others.length > 0 ? undefined : this.#deps.leafAt(index);
    if (bytes === undefined) return false;
    const leaf = decodeLeaf(bytes);
    return leaf.kind === 'transaction' && decodeTransaction(leaf.tx, nativeBackend.sha256).keyId === keyIdOf(key);
  }

  #rightOf(key: PublicKeyHex): Right {
    const { docs, sentries } = this.#deps;
    const people = organisations(docs).flatMap((org) => org.members.map((member) => ({ org, member })));
    const owner = people.find(({ member }) => member.key === key);
    if (owner !== undefined) return rightOfMember(owner.org, owner.member);
    if (sentries.some((sentry) => sentry.startsWith(`${cometIdOfKey(key)}@`))) return 'state';
    const former = people.find(({ org, member }) => keysOfMember(docs, org.name, member.name).includes(key));
    if (former === undefined) return 'unknown';
    return former.member.frozen === true ? 'frozen' : 'state';
  }

  #remember(token: string, accepted: Accepted): void {
    this.#accepted.delete(token);
    this.#accepted.set(token, accepted);
    const [oldest = ''] = this.#accepted.keys();
    if (this.#accepted.size > TOKENS_MAX) this.#accepted.delete(oldest);
  }
}
