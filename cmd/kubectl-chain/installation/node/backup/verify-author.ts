/** The first check of a restore. A backup names the image that will run and the roles that will be created, so nothing of it is used before this. */
import { authorOf, isKeyOf, MESH_KEY_ENTRY, unknownAuthor } from '../../../../../src/client/backup-signature.ts';
import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { requireBackupOf } from '../../../../../src/files/backup-archive.ts';
import { openGenesis } from '../../../../../src/ledger/index.ts';
import type { Validator } from '../../../../../src/types/chain.ts';
import type { Session } from '../../../core/chain/session.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { orUndefined } from '../../../../../src/errors/or-undefined.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { installedNodes } from '../installed.ts';
import { refuse } from '../refuse.ts';
import type { PodBackup } from './pod-backup.ts';
import { chainOf, trustedSession, type RestoreOptions } from './restore-checks.ts';
import { warn } from '../../../core/terminal/tell.ts';

const TRUST = 'kubectl chain trust add NAME --genesis INVITATION';

/** Returns the node's key if `chain-node restore` may be unable to prove it. Throws BACKUP_SIGNATURE, BACKUP_FOREIGN, CLI_NODE. */
export async function verifyAuthor(
  terminal: Terminal,
  file: string,
  backup: PodBackup,
  options: RestoreOptions,
): Promise<string | undefined> {
  const { manifest, files } = backup;
  const { org } = manifest;
  const author = authorOf(file, manifest, files.get(MESH_KEY_ENTRY)?.toString());
  const session = await trustedSession(terminal, options);
  try {
    if (session !== undefined) requireBackupOf(file, manifest, { org, chain: session.chain.genesisHash });
    if (author === options.signer) return author;
    if (options.signer !== undefined) throw unknownAuthor(file, org);
    const founders = foundersIn(file, backup);
    const isFounder = founders.some((one) => one.org === org);
    if (session === undefined && !(isFounder && (await runsHere(terminal, manifest.chain, options))))
      warnOfMissingTrust(terminal, file, options);
    if (isKeyOf(org, author, founders) || (session === undefined && !isFounder)) return undefined;
    if (session === undefined || !isKeyOf(org, author, await laterValidators(session))) throw unknownAuthor(file, org);
    return author;
  } finally {
    session?.reader.close();
  }
}

/** The manifest names its chain by the hash of this file. */
function foundersIn(file: string, { manifest, files }: PodBackup): readonly Validator[] {
  const bytes = files.get('genesis.json');
  const opened = bytes && openGenesis(bytes, nativeBackend.sha256);
  if (opened?.hash === manifest.chain) return opened.genesis.validators;
  throw new ChainError('BACKUP_SIGNATURE', {
    file,
    reason: 'its genesis file does not match the chain that it claims to belong to',
  });
}

/** Any one node that runs can prove them. */
async function laterValidators({ reader }: Session): Promise<readonly Validator[]> {
  await reader.head().catch(orUndefined);
  return reader.provenSets.flatMap(({ validators }) => validators);
}

const runsHere = async (terminal: Terminal, chain: string, options: RestoreOptions): Promise<boolean> =>
  (await installedNodes(new KubeApi(terminal, options))).some((node) => chainOf(node) === chain);

/** A forger can sign for a chain of their own. Only an unencrypted backup is restored without any trust. */
function warnOfMissingTrust(terminal: Terminal, file: string, options: RestoreOptions): void {
  const problem = `this machine trusts no chain, so it cannot tell whether your node wrote ${file}`;
  if (options.identity !== undefined)
    refuse(problem, `Nothing was changed. Get the invitation from a member, and run: ${TRUST}`);
  warn(terminal, `${problem}. If somebody else could have written it, first run: ${TRUST}`);
}
