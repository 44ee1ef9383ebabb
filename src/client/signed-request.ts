import * as z from 'zod';
import { SIGNATURE_BYTES } from '../codec/sshsig.ts';
import {
  canonicalJson,
  decodeEnvelope,
  decodeWith,
  encodeEnvelope,
  parseJson,
  preAuthEncoding,
} from '../codec/index.ts';
import { keyIdOf, nativeBackend } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import { detailsSchema } from '../schema/change.ts';
import { clusterId, hash, name, orgId, positive } from '../schema/scalars.ts';
import type { Signer } from '../ports/crypto.ts';
import type { ClusterId, Hash, OrgId, PublicKeyHex } from '../types/brand.ts';
import type { Member } from '../types/chain.ts';
import type { ProposalDetails } from '../modules/proposals/types.ts';
import type { Json } from '../types/json.ts';
import { SESSION_LIFE_MS, sessionEndOf } from './session-key.ts';
import { isPage } from '../governance/members/passkeys.ts';

/** A signed request expires soon, so that nobody can use a copy of it later. */
export const requestLifeMs = 60_000;
const clockSlackMs = 30_000;
/** One object, or the body of one proposal, in base64, with its frame. */
const requestBytesMax = 20 * 1024 * 1024;

export interface BodyRequest {
  readonly kind: 'body-request';
  readonly hash: Hash;
}

/** The command line of a proposed change, which only the organisations that vote on it may read. */
export interface CommandRequest {
  readonly kind: 'command-request';
  readonly proposal: number;
  /** Hash of the body. */
  readonly hash: Hash;
}

/** `request` has the shape of the request in an AdmissionReview. The node answers with the change as its webhook would attest it. */
export interface CanonicalizeRequest {
  readonly kind: 'canonicalize-request';
  readonly cluster: ClusterId;
  readonly request: Json;
}

/** The body of a new proposal, which the node of the proposer's organisation stores first. */
export interface DetailsRequest {
  readonly kind: 'details-request';
  readonly details: ProposalDetails;
}

type Content = BodyRequest | CommandRequest | CanonicalizeRequest | DetailsRequest;

export interface RequestSigner {
  readonly org: OrgId;
  readonly member: string;
  /** The Ed25519 key of the member, or a session key. */
  readonly signer: Signer;
  /** Only for the page: the member in whose name it reads. */
  readonly for?: string;
}

const base = {
  v: z.literal(1),
  alg: z.literal('ed25519'),
  chain: hash,
  org: orgId,
  member: name,
  notAfterMs: z.number().int().min(0),
  audience: hash,
};
const reading = { ...base, for: name.exactOptional() };
const schemas = {
  'body-request': z.strictObject({ ...reading, kind: z.literal('body-request'), hash }),
  'command-request': z.strictObject({ ...reading, kind: z.literal('command-request'), proposal: positive, hash }),
  'canonicalize-request': z.strictObject({
    ...base,
    kind: z.literal('canonicalize-request'),
    cluster: clusterId,
    request: z.unknown(),
  }),
  'details-request': z.strictObject({ ...base, kind: z.literal('details-request'), details: detailsSchema }),
} as const;

function typeOf(kind: Content['kind']): string {
  return `application/vnd.kubectl-chain.${kind}.v1+json`;
}

/**
 * One envelope line for one node, valid for a minute from `nowMs`. `audience` is SHA-256 of the certificate (DER) that
 * the node presented over TLS, so the node cannot send the request to another one. An identity that the node only
 * claims would prove nothing.
 */
export function signRequest(
  content: Content,
  chain: Hash,
  { org, member, signer, for: reader }: RequestSigner,
  nowMs: number,
  audience: Hash,
): Uint8Array {
  const payload = canonicalJson({
    v: 1,
    alg: 'ed25519',
    chain,
    org,
    member,
    notAfterMs: nowMs + requestLifeMs,
    audience,
    ...(reader !== undefined && { for: reader }),
    ...content,
  } as unknown as Json);
  const payloadType = typeOf(content.kind);
  const sig = signer.sign(preAuthEncoding(payloadType, payload));
  return encodeEnvelope({ payloadType, payload, signatures: [{ keyid: keyIdOf(signer.publicKey), sig }] });
}

/** Whether this key signed, or a session key that it certified. Throws API_UNAUTHORIZED if that session is not valid now. */
export function isRequestSigned(
  { chain, nowMs }: { readonly chain: Hash; readonly nowMs: number },
  key: PublicKeyHex,
  message: Uint8Array,
  signature: Uint8Array,
): boolean {
  if (signature.length === SIGNATURE_BYTES) return nativeBackend.verifyEd25519(key, message, signature);
  const endMs = sessionEndOf(chain, key, message, signature);
  if (endMs === undefined) return false;
  if (endMs < nowMs - clockSlackMs) throw refuse('the session key has expired');
  if (endMs > nowMs + SESSION_LIFE_MS + clockSlackMs) throw refuse('the session key is valid for too long');
  return true;
}

const refuse = (reason: string): ChainError => new ChainError('API_UNAUTHORIZED', { reason });

export interface OpenedRequest<K extends Content['kind']> {
  readonly org: OrgId;
  readonly member: Member;
  readonly content: Extract<Content, { kind: K }> & Pick<RequestSigner, 'for'>;
}

/** Throws API_UNAUTHORIZED unless a registered member signed it for this chain, this node and now; CODEC_* if it is malformed. */
export function openRequest<K extends Content['kind']>(
  envelopeLine: Uint8Array,
  kind: K,
  trust: {
    readonly chain: Hash;
    readonly nowMs: number;
    /** Certificates of the API of this node, including those of older connections. */
    readonly audiences: readonly Hash[];
    readonly member: (org: OrgId, name: string) => Member | undefined;
  },
): OpenedRequest<K> {
  const envelope = decodeEnvelope(envelopeLine, { bytesMax: requestBytesMax });
  if (envelope.payloadType !== typeOf(kind)) throw refuse(`wrong payload type ${envelope.payloadType.slice(0, 100)}`);
  const payload = decodeWith(
    schemas[kind] as z.ZodType<z.infer<(typeof schemas)[Content['kind']]>>,
    parseJson(envelope.payload, { bytesMax: requestBytesMax }),
    kind,
  );
  if (payload.chain !== trust.chain) throw refuse('the request is for another chain');
  if (!trust.audiences.includes(payload.audience))
    throw refuse('the request is for a node with a different certificate');
  if (payload.notAfterMs < trust.nowMs - clockSlackMs) throw refuse('the request has expired');
  if (payload.notAfterMs > trust.nowMs + requestLifeMs + clockSlackMs)
    throw refuse('the request is valid for too long');
  const member = trust.member(payload.org, payload.member);
  const [signature, ...others] = envelope.signatures;
  if (member === undefined || signature === undefined || others.length > 0)
    throw refuse(`${payload.member} is not a member of ${payload.org}`);
  const isSigned =
    signature.keyid === keyIdOf(member.key) &&
    isRequestSigned(trust, member.key, preAuthEncoding(envelope.payloadType, envelope.payload), signature.sig);
  if (!isSigned) throw refuse(`the request is not signed by the key of ${payload.member} of ${payload.org}`);
  if (member.frozen === true) throw refuse(`the key of ${payload.org}/${payload.member} is frozen`);
  if (isPage(member) !== 'for' in payload) throw refuse('the page, and only the page, reads in the name of a member');
  const {
    v: _v,
    alg: _alg,
    chain: _chain,
    org,
    member: _member,
    notAfterMs: _notAfterMs,
    audience: _audience,
    ...content
  } = payload;
  return { org, member, content: content as unknown as OpenedRequest<K>['content'] };
}
