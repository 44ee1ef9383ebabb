/** How a process that runs beside a node finds the chain: the settings that the broker and the page share. */
import * as z from 'zod';
import { caBundleIn, openNodeDescriptor } from '../client/descriptor.ts';
import { genesisIn, invitationIn } from '../client/invitation.ts';
import { utf8Encode } from '../codec/index.ts';
import { readText } from '../config/files.ts';
import type { FileSchema } from '../config/service-config.ts';
import { nativeBackend } from '../crypto/index.ts';
import { millisecondsSchema } from '../files/duration.ts';
import { openText } from '../files/text.ts';
import { loadGenesis, type LoadedGenesis } from '../ledger/index.ts';

export const httpsUrl = z
  .string()
  .refine(
    (text) => URL.canParse(text) && text.replace(/\/$/, '') === new URL(text).origin && text.startsWith('https:'),
    'must be https://HOST or https://HOST:PORT, in lower case',
  )
  .transform((text) => new URL(text).origin);

/** The fields of `nodes`. */
export const nodesFields = (file: FileSchema) => ({
  /** Default: those of the genesis. */
  endpoints: z.array(httpsUrl).min(1).optional(),
  /** PEM, or the descriptors of the nodes. Default: the authorities of the system. */
  caFile: file.optional(),
  /** For this long a node can hide the newest records. The clocks of this process and of the nodes must differ by less. */
  maxAgeMs: millisecondsSchema(z.number().int().min(3_000).max(600_000)).default(10_000),
  /** How long a request waits for the chain. */
  waitMs: millisecondsSchema(z.number().int().min(1_000).max(55_000)).default(10_000),
});

interface Settings {
  /** Or an invitation, which also gives the defaults of `nodes`. */
  readonly genesisFile: string;
  readonly nodes: { readonly endpoints?: readonly string[] | undefined; readonly caFile?: string | undefined };
}

export interface NodeAccess {
  readonly genesis: LoadedGenesis;
  readonly endpoints: readonly string[];
  /** PEM; empty for the authorities of the system. */
  readonly caBundle: string;
}

/** Throws a coded error that names the unusable file. */
export function readNodeAccess({ genesisFile, nodes }: Settings): NodeAccess {
  const text = readText('genesis', genesisFile);
  const genesis = openText(genesisFile, genesisIn(text), (bytes) => loadGenesis(bytes, nativeBackend));
  const invitation = invitationIn(text);
  const { caFile = invitation && genesisFile } = nodes;
  const validators =
    invitation?.descriptors.map((line) => openNodeDescriptor(genesisFile, utf8Encode(line)).validator) ??
    genesis.genesis.validators;
  return {
    genesis,
    endpoints: nodes.endpoints ?? validators.map(({ apiUrl }) => apiUrl),
    caBundle: caFile === undefined ? '' : caBundleIn(caFile, readText('CA of the nodes', caFile), 'apiCa'),
  };
}
