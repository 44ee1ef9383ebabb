/** The two files that organisations exchange: a request to the chain creator, and the invitation that answers it. Neither has a readable secret. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { openNodeDescriptor } from '../../../../src/client/descriptor.ts';
import { canonicalText, decodeWith, utf8Decode, utf8Encode } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import { onlyDocumentIn } from '../../../../src/files/documents.ts';
import type { NodeDescriptor } from '../../../../src/ledger/descriptor.ts';
import { loadGenesis, type LoadedGenesis } from '../../../../src/ledger/index.ts';
import { openSelfSigned, signByEach } from '../../../../src/ledger/self-signed.ts';
import { foundingCommittee } from '../../../../src/operate/genesis-command.ts';
import type { Signer } from '../../../../src/ports/crypto.ts';
import { LABEL_PATTERN } from '../../../../src/schema/scalars.ts';
import type { Genesis, Member, Organisation, Validator } from '../../../../src/types/chain.ts';
import { apiVersion } from '../../core/output/print.ts';
import { readText } from '../../core/terminal/files.ts';
import { contentError } from '../../core/terminal/home.ts';
import { seal, unseal, type SealedBox } from './sealed-box.ts';

export function refuse(problem: string, remedy: string): never {
  throw new ChainError('CLI_FOUNDING', { problem, remedy });
}

const askAgain = 'Ask the sender to send the file again.';
const sealingKeyType = 'application/vnd.kubectl-chain.sealing-key.v1+json';
const sealingKeySchema = z.strictObject({ x25519: z.string().regex(/^[\w-]{43}$/) });

const requestSchema = z.strictObject({
  apiVersion: z.literal(apiVersion),
  kind: z.literal('NodeRequest'),
  descriptor: z.string(),
  /** Only for a node on a host, signed by its transaction key. A pod gets its secrets from the cluster. */
  sealingKey: z.string().exactOptional(),
});

const invitationSchema = z.strictObject({
  apiVersion: z.literal(apiVersion),
  kind: z.literal('Invitation'),
  genesis: z.string(),
  /** Of the initial organisations, and of an organisation that is invited later. */
  descriptors: z.array(z.string()),
  /** Of the pods, and of the Services of the webhooks. */
  namespace: z.string().regex(LABEL_PATTERN),
  podsRewritten: z.boolean(),
  /** By organisation. */
  secrets: z.record(
    z.string().regex(LABEL_PATTERN),
    z.strictObject({ ephemeralKey: z.string(), ciphertext: z.string() }),
  ),
});

/** Values, not a kubeconfig: that could name a binary for the receiver to run. */
const secretsSchema = z.strictObject({
  /** From `enlist`, for a node that the genesis does not name. The node serves only what the chain confirms. */
  enlisted: z.strictObject({ name: z.string(), hook: z.string().regex(LABEL_PATTERN) }).exactOptional(),
  hookPath: z.string(),
  token: z.string(),
  server: z.string(),
  caData: z.string(),
  tlsServerName: z.string(),
});

export type NodeSecrets = z.infer<typeof secretsSchema>;
export type InvitationFile = z.infer<typeof invitationSchema>;

export interface Request {
  /** The descriptor as it is signed. */
  readonly line: string;
  readonly node: NodeDescriptor;
  /** Undefined for a pod. */
  readonly sealingKey: string | undefined;
}

export const isOnHost = ({ sealingKey }: Request): boolean => sealingKey !== undefined;

export interface Invitation extends LoadedGenesis {
  readonly content: InvitationFile;
  readonly nodes: readonly NodeDescriptor[];
  /** Of the whole file, so that one comparison covers the genesis, the authorities and the secrets. */
  readonly fingerprint: string;
}

/** When `init` asks its question, the node of one company and the user's own key may not exist yet. */
export interface Founder extends Omit<Organisation, 'members' | 'freezes' | 'leavers' | 'thawed' | 'directoryRanMs'> {
  readonly members: readonly (Omit<Member, 'key'> & Partial<Pick<Member, 'key'>>)[];
  readonly validator?: Validator;
}

/** The choices in a genesis and its invitation. A new field of either is one of them, unless it is left out here. */
export interface Terms
  extends
    Omit<Genesis, 'v' | 'chainName' | 'createdMs' | 'validators' | 'orgs'>,
    Omit<InvitationFile, 'apiVersion' | 'kind' | 'genesis' | 'descriptors' | 'secrets'> {
  readonly orgs: readonly Founder[];
}

const textOf = (content: object): string => `${JSON.stringify(content, null, 2)}\n`;

export function requestText(descriptor: string, host?: { readonly x25519: string; readonly txKey: Signer }): string {
  const signed = host && signByEach(sealingKeyType, { x25519: host.x25519 }, [host.txKey], nativeBackend.sha256);
  return textOf({ apiVersion, kind: 'NodeRequest', descriptor, ...(signed && { sealingKey: utf8Decode(signed) }) });
}

export function readRequest(file: string): Request {
  const { descriptor: line, sealingKey: signed } = contentOf(file, 'NodeRequest', requestSchema);
  const node = openNodeDescriptor(file, utf8Encode(line));
  if (signed === undefined) return { line, node, sealingKey: undefined };
  const form = { payloadType: sealingKeyType, schema: sealingKeySchema, keysOf: () => [node.validator.txKey] };
  try {
    return { line, node, sealingKey: openSelfSigned(utf8Encode(signed), form, nativeBackend).x25519 };
  } catch (error) {
    if (!isChainError(error, 'LEDGER_DESCRIPTOR')) throw error;
    return refuse(`${file}: the encryption key in this request is not signed by the node of ${node.org}`, askAgain);
  }
}

export const invitationText = (content: Omit<InvitationFile, 'apiVersion' | 'kind'>): string =>
  textOf({ apiVersion, kind: 'Invitation', ...content });

/** Checks that each initial organisation has signed what the genesis says about it. */
export function readInvitation(file: string): Invitation {
  const content = contentOf(file, 'Invitation', invitationSchema);
  const loaded = loadGenesis(utf8Encode(content.genesis), nativeBackend);
  const nodes = content.descriptors.map((line) => openNodeDescriptor(file, utf8Encode(line)));
  for (const { name, members, votesRequired, committee } of loaded.genesis.orgs) {
    const validator = loaded.genesis.validators.find(({ org }) => org === name);
    const signed = nodes
      .filter(({ org }) => org === name)
      .map((one) => [one.validator, one.members, one.votesRequired]);
    // Whoever makes the genesis must not choose who votes for another organisation.
    const hasAllVoters = isDeepStrictEqual(committee, foundingCommittee(members, loaded.genesis.appVersion).committee);
    if (
      !hasAllVoters ||
      !isDeepStrictEqual(structuredClone(signed), structuredClone([[validator, members, votesRequired]]))
    )
      refuse(`${file}: the genesis differs from what ${name} has signed`, askAgain);
  }
  const digest = createHash('sha256').update(canonicalText(content)).digest('hex');
  return { ...loaded, content, nodes, fingerprint: digest.slice(0, 40).replaceAll(/.{4}(?!$)/g, '$& ') };
}

export const sealSecrets = (key: string, genesisHash: string, org: string, secrets: NodeSecrets): SealedBox =>
  seal(key, `${genesisHash}/${org}`, JSON.stringify(secrets));

/** Undefined if the invitation has none for this organisation. */
export function openSecrets({ content, hash }: Invitation, org: string, pem: string): NodeSecrets | undefined {
  const box = Object.hasOwn(content.secrets, org) ? content.secrets[org] : undefined;
  if (box === undefined) return undefined;
  const text =
    unseal(pem, `${hash}/${org}`, box) ??
    refuse(`the secrets for ${org} in the invitation were not encrypted for this node`, askAgain);
  return decodeWith(secretsSchema, JSON.parse(text), 'secrets');
}

function contentOf<T>(file: string, kind: string, schema: z.ZodType<T>): T {
  const document = onlyDocumentIn(file, readText(file), contentError);
  if (document === undefined || (document.value as { readonly kind?: unknown } | null)?.kind !== kind)
    return refuse(
      `${file} is not a file of the kind ${kind}`,
      '`init` and `invite` take the ORG.request.json that `prepare` writes. `join` takes the NAME.invitation.json that `init` or `invite` writes.',
    );
  return document.check(() => decodeWith(schema, document.value, kind));
}

/** Nodes outside a cluster cannot resolve the names of its Services. */
export function checkReachable(requests: readonly Request[], others: readonly NodeDescriptor[] = []): void {
  const host = requests.find(isOnHost);
  const inside = [...requests.map(({ node }) => node), ...others].find(isInsideCluster);
  if (host !== undefined && inside !== undefined)
    refuse(
      `${host.node.org} runs on a host, and cannot reach ${inside.org} at ${inside.validator.peerAddress}`,
      `Prepare ${host.node.org} with --pod, or ${inside.org} with an --address that leads to its pod.`,
    );
}

export const isInsideCluster = ({ validator }: NodeDescriptor): boolean => /\.svc:\d+$/.test(validator.peerAddress);
