import { pathOf } from '../../../../src/codec/object-path.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { withClusterContext, withSession } from '../../core/chain/session.ts';
import { checkApplyFlags, proposeSource, type ApplyOptions, type Source } from './author-apply/propose-and-apply.ts';
import { kubercDefaults } from './kuberc-defaults.ts';
import { isSource, stdinFor } from './source.ts';
import type { ManifestSource } from '../../core/cluster/manifests/source.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { resourceType, typesAndNames } from '../../../../src/review/cluster/resource-types.ts';
import { helmReleaseOf } from '../../core/prediction/applied-by.ts';
import { deletionRequest, type DeletionOptions } from '../../core/prediction/deletion.ts';
import { helmTermsOf } from '../../core/prediction/helm-aftermath.ts';
import { predictHelmUninstall } from '../../core/prediction/helm-release.ts';
import { checkStoredRevisions } from '../../core/prediction/stored-revisions.ts';
import { locateObjects, withLive, type ObjectWithLive } from '../../core/prediction/predict-request.ts';
import { tell } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export interface ProposeDeleteOptions extends ApplyOptions, ManifestSource, DeletionOptions {
  readonly namespace?: string;
  readonly now?: boolean;
  readonly force?: boolean;
}

/** As in kubectl, a period that the user names also holds with --force. Throws CLI_USAGE. */
function withGracePeriod(options: ProposeDeleteOptions): ProposeDeleteOptions {
  const { gracePeriod, now, force } = options;
  if (now === true && gracePeriod !== undefined) throw usageError('--now cannot be combined with --grace-period');
  if (now === true) return { ...options, gracePeriod: '1' };
  return force === true ? { gracePeriod: '0', ...options } : options;
}

/**
 * Creates one proposal for all deletions, with the requests of `kubectl delete`: for `TYPE/NAME...`, `TYPE NAME...`, or
 * the objects in files; or with those of `helm uninstall`.
 */
export async function proposeDelete(
  terminal: Terminal,
  words: readonly string[],
  given: ProposeDeleteOptions,
): Promise<void> {
  const defaults = given.appliedBy === undefined && (await kubercDefaults(terminal, 'delete', given));
  const options = { ...defaults, ...withGracePeriod(given) };
  checkApplyFlags(options);
  const isOfFiles = isSource(options);
  if ([isOfFiles, words.length > 0, options.appliedBy !== undefined].filter(Boolean).length !== 1)
    throw usageError('specify either TYPE/NAME, -f or -k, or --applied-by helm/RELEASE');
  const names = typesAndNames(words);
  const stdin = await stdinFor(terminal, options);
  const source: Source = async (session) => {
    const kube = new KubeApi(terminal, session.options);
    const inFiles = isOfFiles ? await kube.read(options, stdin) : [];
    const user = await kube.whoAmI();
    const own = options.namespace ?? session.context.namespace;
    if (options.appliedBy !== undefined) {
      const helm = helmReleaseOf(options.appliedBy, own);
      if (helm === undefined)
        throw usageError('--applied-by must be helm/RELEASE or helmrelease/NAMESPACE/NAME[/RELEASE]');
      await checkStoredRevisions(session, kube, helm, own);
      return {
        predict: () => predictHelmUninstall({ kube, user, namespace: own }, helm),
        helm: { terms: helmTermsOf(helm), user: options.appliedBy.startsWith('helm/') ? user : undefined },
      };
    }
    const objects = isOfFiles ? await locateObjects(kube, own, inFiles) : [];
    const noted = new Set<string>();
    // With --apply, an earlier run may have deleted it.
    const missing = (what: string): void => {
      if (options.apply !== true) throw new ChainError('CLI_NOT_FOUND', { what });
      if (!noted.has(what)) tell(terminal, `note: not found, so there is nothing to delete: ${what}`);
      noted.add(what);
    };
    const predict = async () => {
      const there = isOfFiles
        ? await withLive(kube, objects)
        : await Promise.all(names.map((one) => namedObject(kube, own, one)));
      for (const [i, { type, name }] of names.entries())
        if (there[i]?.old === null) missing(`${type}/${name} in the cluster`);
      const requests = there.flatMap((one) => (one.old === null ? [] : [deletionRequest(user, one, one.old, options)]));
      if (requests.length === 0 && options.apply !== true) missing('none of the objects');
      return requests;
    };
    return { predict };
  };
  await withSession(terminal, options, (session) => proposeSource([withClusterContext(session)], source, options));
}

async function namedObject(
  kube: KubeApi,
  own: string,
  { type, name }: { readonly type: string; readonly name: string },
): Promise<Pick<ObjectWithLive, 'resource' | 'namespace' | 'old'>> {
  const known = resourceType(type);
  const resource = await kube.servedResource(known.group, known.resource);
  const namespace = resource.isNamespaced ? own : '';
  const old = await kube.get(pathOf(resource, namespace, name));
  return { resource, namespace, old: old ?? null };
}
