import * as z from 'zod';
import { decodeWith } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { userBindingKey } from '../../../../src/execution/state-keys.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';
import type { UserBinding } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { clusterNameOf } from '../../core/chain/session.ts';
import { documentOf } from '../../core/chain/state-documents.ts';
import { versionOf } from '../../core/config/comparison.ts';
import {
  documentHeader,
  proposeConfig,
  putIfChanged,
  requiredFiles,
  requireVersion,
  stateOf,
  type FileOptions,
} from '../../core/config/propose-config.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../core/terminal/usage-error.ts';

const { sha256 } = nativeBackend;

interface BindingOptions extends FileOptions {
  readonly kubeUser?: string;
  readonly member?: string;
  readonly delete?: boolean;
}

export function proposeBinding(terminal: Terminal, options: BindingOptions): Promise<void> {
  // No error: released versions accept both, and scripts must keep working.
  if (options.kubeUser !== undefined && options.filename !== undefined)
    terminal.stderr('warning: -f is ignored, because --kube-user is given\n');
  const spec = z.strictObject({
    cluster: z.string(),
    user: z.string().min(1),
    org: z.string(),
    member: z.string().nullable().default(null),
  });
  const schema = z.strictObject({ ...documentHeader, kind: z.literal('Binding'), spec });
  return proposeConfig(terminal, options, async (session) => {
    const { kubeUser, member: who } = options;
    if (kubeUser === undefined) {
      const wanted = (await documentsOf(terminal, requiredFiles(options), 'binding')).map((document) =>
        document.check(() => decodeWith(schema, document.value, 'Binding').spec as UserBinding),
      );
      const { values } = await stateOf(
        session,
        wanted.map((binding) => userBindingKey(sha256, binding.cluster, binding.user)),
      );
      return wanted.flatMap((binding) =>
        options.delete === true ? [bindingDelete(values, binding)] : bindingPut(values, binding),
      );
    }
    const cluster = await clusterNameOf(session);
    const { values } = await session.reader.state([userBindingKey(sha256, cluster, kubeUser)]);
    if (options.delete === true) return [bindingDelete(values, { cluster, user: kubeUser })];
    if (who === undefined) throw usageError('missing flag: --member ORG/NAME, or --member ORG for a service account');
    const [org = '', person] = who.split('/');
    return bindingPut(values, { cluster, user: kubeUser, org: org as OrgId, member: person ?? null });
  });
}

function bindingPut(values: ReadonlyMap<string, Uint8Array | undefined>, binding: UserBinding): ConfigChange[] {
  const before = documentOf<UserBinding>(values, userBindingKey(sha256, binding.cluster as ClusterId, binding.user));
  return putIfChanged(before, binding, (replaces) => ({ type: 'binding-put', binding, replaces }));
}

/** Throws CLI_NOT_FOUND. */
function bindingDelete(
  values: ReadonlyMap<string, Uint8Array | undefined>,
  { cluster, user }: Pick<UserBinding, 'cluster' | 'user'>,
): ConfigChange {
  const before = documentOf<UserBinding>(values, userBindingKey(sha256, cluster, user));
  const replaces = requireVersion(before === undefined ? null : versionOf(before), `binding of ${user}`);
  return { type: 'binding-delete', cluster, user, replaces };
}
