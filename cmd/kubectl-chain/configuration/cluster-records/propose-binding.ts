import * as z from 'zod';
import { decodeWith } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { userBindingKey } from '../../../../src/execution/state-keys.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';
import type { Organisation, UserBinding } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { clusterNameOf } from '../../core/chain/session.ts';
import { organisations, documentsBy } from '../../../../src/review/chain/state-documents.ts';
import { refuseWildcard } from '../../../../src/review/cluster/user-names.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import {
  documentHeader,
  proposeConfig,
  putIfChanged,
  requiredFiles,
  requireVersion,
  type FileOptions,
} from '../../core/config/propose-config.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { warn } from '../../core/terminal/tell.ts';

interface UserBindingOptions extends FileOptions {
  readonly kubeUser?: string;
  readonly member?: string;
  readonly delete?: boolean;
}

export function proposeUserBinding(terminal: Terminal, options: UserBindingOptions): Promise<void> {
  // No error: released versions accept both, and scripts must keep working.
  if (options.kubeUser !== undefined && options.filename !== undefined)
    warn(terminal, '-f is ignored, because --kube-user is given');
  const spec = z.strictObject({
    cluster: z.string(),
    user: z.string().min(1),
    org: z.string(),
    member: z.string().nullable().default(null),
  });
  const schema = z.strictObject({ ...documentHeader, kind: z.literal('Binding'), spec });
  return proposeConfig(terminal, options, async (session) => {
    const wanted =
      options.kubeUser === undefined
        ? (await documentsOf(terminal, requiredFiles(options), 'binding')).map((document) =>
            document.check(() => decodeWith(schema, document.value, 'Binding').spec as UserBinding),
          )
        : [userBindingOfFlags(await clusterNameOf(session), options.kubeUser, options, await organisations(session))];
    const inForce = await documentsBy(session.reader, wanted, ({ cluster, user }) =>
      userBindingKey(nativeBackend.sha256, cluster, user),
    );
    return wanted.flatMap((binding): ConfigChange[] => {
      const before = inForce.get(binding);
      if (options.delete !== true && binding.member !== null && before?.member !== binding.member)
        refuseWildcard(binding.user);
      if (options.delete !== true)
        return putIfChanged(before, binding, (replaces) => ({ type: 'binding-put', binding, replaces }));
      const { cluster, user } = binding;
      const replaces = requireVersion(before === undefined ? null : versionOf(before), `binding of ${user}`);
      return [{ type: 'binding-delete', cluster, user, replaces }];
    });
  });
}

/** A deletion uses only its cluster and user. */
function userBindingOfFlags(
  cluster: ClusterId,
  user: string,
  options: UserBindingOptions,
  orgs: readonly Organisation[],
): UserBinding {
  if (options.member === undefined && options.delete !== true)
    throw usageError('missing flag: --member [ORG/]NAME, or --member ORG for a service account');
  const [org = '', member = null] = options.member?.split('/') ?? [];
  const [sole, other] = orgs;
  // A name alone has always meant the organisation, so that meaning comes first.
  const isBareName = member === null && other === undefined && org !== sole?.name;
  if (isBareName && sole?.members.some(({ name }) => name === org))
    return { cluster, user, org: sole.name, member: org };
  return { cluster, user, org: org as OrgId, member };
}
