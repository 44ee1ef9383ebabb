import { HASH_PATTERN } from '../../../../src/schema/scalars.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { refuseWithReplicas } from '../../../../src/review/chain/replicas.ts';
import { clusterNameOf } from '../../core/chain/session.ts';
import { proposeConfig } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export function proposeStore(
  terminal: Terminal,
  options: SigningOptions & { readonly importSha256?: string },
): Promise<void> {
  const { importSha256 } = options;
  if (importSha256 !== undefined && !HASH_PATTERN.test(importSha256))
    throw usageError(
      '--import-sha256: give the 64 lowercase hexadecimal digits that `chain-node store import` printed',
    );
  const imported = importSha256 === undefined ? {} : { importSha256: importSha256 as Hash };
  return proposeConfig(terminal, options, async (session) => {
    await refuseWithReplicas(session.reader, 'keep a cluster in the store');
    return [{ type: 'store-put', cluster: await clusterNameOf(session), ...imported }];
  });
}
