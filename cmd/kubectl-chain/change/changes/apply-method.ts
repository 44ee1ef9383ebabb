/** Which tool will apply the objects, and how: as the author says, as the `kuberc` says, or else as they were applied last. */
import type { JsonObject } from '../../../../src/types/json.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { lastApplierOf } from '../../core/prediction/applied-by.ts';
import { ARGO_MANAGER, KUBECTL_MANAGER } from '../../core/prediction/field-ownership.ts';
import { locateObjects, withLive, type ObjectWithLive } from '../../core/prediction/predict-request.ts';
import { isTooLargeForClientSide } from './large-objects.ts';

/** The flags of `kubectl apply` that decide what it writes into one object. */
export interface ApplyFlags {
  readonly serverSide?: boolean;
  readonly forceConflicts?: boolean;
  readonly fieldManager?: string;
  readonly validate?: string | boolean;
  readonly overwrite?: boolean;
}

export interface MethodOptions extends ApplyFlags {
  readonly apply?: boolean;
  readonly appliedBy?: string;
  /** The defaults of the author's `kuberc`, which hold only if the tool is kubectl. */
  readonly kubercFlags?: ApplyFlags;
}

export interface Method extends ApplyFlags {
  readonly appliedBy?: string | undefined;
  /** Nobody has said that the apply is server-side, but the last one was. */
  readonly isGuessed?: true;
  /** Set if nobody has named the tool: the flags of the author's plain `kubectl apply`, which may run instead of the last tool. */
  readonly ofPlainApply?: ApplyFlags;
}

/** The field managers of controllers and tools that always take over the fields of others. */
const FORCING = ['kustomize-controller', 'helm-controller', ARGO_MANAGER, 'Terraform'];

export const forcedBy = (fieldManager: string) => ({ serverSide: true, forceConflicts: true, fieldManager });
const namesMethod = ({ serverSide, fieldManager }: ApplyFlags): boolean =>
  serverSide !== undefined || fieldManager !== undefined;

/** With a policy that approves results, nobody has to name the tool: it is the one that applied the objects last. */
export async function methodOf(
  session: Session,
  kube: KubeApi,
  namespace: string,
  source: readonly JsonObject[],
  options: MethodOptions,
): Promise<Method> {
  const ofKubectl = { ...options.kubercFlags, ...options };
  if (options.apply === true || namesMethod(options)) return ofKubectl;
  if (options.appliedBy?.startsWith('flux/') === true) return { ...options, ...forcedBy('kustomize-controller') };
  if (options.appliedBy === 'opentofu') return { ...options, ...forcedBy('Terraform') };
  if ((await policiesInForce(session)).every(({ spec }) => spec.binding !== 'result')) return ofKubectl;
  const { release, fieldManager } = lastApplierOf(await withLive(kube, await locateObjects(kube, namespace, source)));
  const appliedBy = options.appliedBy ?? (release === undefined ? undefined : `helm/${release}`);
  const isOtherTool = appliedBy !== undefined || FORCING.includes(fieldManager ?? '');
  if (!isOtherTool && (fieldManager === undefined || namesMethod(ofKubectl))) return ofKubectl;
  const last = {
    ...(isOtherTool ? { ...options, appliedBy } : ofKubectl),
    ...(options.appliedBy === undefined && { ofPlainApply: ofKubectl }),
  };
  if (fieldManager === undefined) return last;
  if (FORCING.includes(fieldManager)) return { ...last, ...forcedBy(fieldManager) };
  return { ...last, serverSide: true, fieldManager, isGuessed: true };
}

/**
 * With --apply we run kubectl ourselves, so each object can have its own method. Unless the author has chosen one, these objects are applied on the
 * server side: those that kubectl applied that way last time, and those that are too large for the other way.
 */
export function chosenForServerSide(
  method: Method & Pick<MethodOptions, 'apply'> & { readonly prune?: boolean },
  objects: readonly ObjectWithLive[],
): readonly ObjectWithLive[] {
  // kubectl prunes only what it has applied on the client side.
  if (method.apply !== true || method.serverSide !== undefined || method.prune === true) return [];
  const wasServerSide = (some: readonly ObjectWithLive[]): boolean =>
    lastApplierOf(some).fieldManager === (method.fieldManager ?? KUBECTL_MANAGER);
  if (wasServerSide(objects)) return objects;
  return objects.filter((one) => wasServerSide([one]) || isTooLargeForClientSide(one));
}

export function flagsOf({
  serverSide,
  forceConflicts,
  fieldManager,
  validate,
  overwrite,
}: ApplyFlags): readonly string[] {
  return [
    ...(serverSide === true ? ['--server-side'] : []),
    ...(forceConflicts === true ? ['--force-conflicts'] : []),
    ...(fieldManager === undefined ? [] : [`--field-manager=${fieldManager}`]),
    ...(validate === undefined ? [] : [`--validate=${validate}`]),
    ...(overwrite === false ? ['--overwrite=false'] : []),
  ];
}

/** The flags of the dry runs. A guess must not fail on a conflict, because the real command may force it, or not be server-side at all. */
export const predictedFlagsOf = (method: Method): readonly string[] =>
  flagsOf(method.isGuessed ? { ...method, forceConflicts: true } : method);

/** The manager to which kubectl hands the fields of client-side apply. Argo CD applies with the code of kubectl. */
export function migrationTargetOf({ serverSide, fieldManager, appliedBy, isGuessed }: Method): string | undefined {
  const isKubectl = appliedBy === undefined || appliedBy.startsWith('argocd/');
  const isOtherTool = fieldManager !== ARGO_MANAGER && FORCING.includes(fieldManager ?? '');
  return serverSide === true && isKubectl && !isOtherTool && !isGuessed ? (fieldManager ?? KUBECTL_MANAGER) : undefined;
}
