import { utf8Decode, utf8Encode } from '../../codec/index.ts';
import { quorumOf } from '../../math/quorum.ts';
import type { ApplicationInfo } from '../../ports/application.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { cometFolderKey } from '../signing/signing-fence.ts';
import { createHome, hasSigningState } from './files.ts';

interface Folder {
  readonly home: string;
  readonly firstHeight: number;
  /** It replaces another CometBFT of the same period, which may have decided some of its heights. */
  readonly isRestart: boolean;
}

interface StoredFolder {
  /** Of the directory that was created last. */
  readonly firstHeight: number;
  readonly fencedThrough: number;
}

/**
 * Creates CometBFT's directory if it is missing, and returns the last height that an earlier one may have signed; 0 if none was lost.
 *
 * CometBFT begins a height only when the database has the one before, or after a crash the one before that. So it has signed at most two heights above
 * the database. Where a quorum is everybody, the chain cannot pass a fenced node, and no second quorum can form: see `SigningFence`.
 */
export async function prepareFolder(
  { home, firstHeight, isRestart }: Folder,
  local: NodeDatabase['local'],
  { height, validators: { length } }: Pick<ApplicationInfo, 'height' | 'validators'>,
): Promise<number> {
  const bytes = local.get(cometFolderKey);
  const stored = bytes === undefined ? undefined : (JSON.parse(utf8Decode(bytes)) as StoredFolder);
  const save = async (fencedThrough: number): Promise<number> => {
    await local.put(cometFolderKey, utf8Encode(JSON.stringify({ firstHeight, fencedThrough })));
    return fencedThrough;
  };
  if (stored?.firstHeight !== firstHeight) {
    createHome(home);
    return save(isRestart ? height : 0);
  }
  if (hasSigningState(home)) return stored.fencedThrough;
  // The fence is durable before the new directory hides the loss.
  const through = await save(quorumOf(length) === length ? height : height + 2);
  createHome(home);
  return through;
}
