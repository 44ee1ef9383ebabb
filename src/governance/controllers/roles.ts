/** Users that act as the scheduler, or as the controller of HorizontalPodAutoscalers. Each is an entry of a cluster's `operators`. */
import type { ControlPlaneRole, OperatorWrites } from '../../types/chain.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { accountOf } from '../accounts.ts';

const MAIN_WRITES = {
  scheduler: { operations: ['CREATE'], group: '', resources: ['pods/binding'], reason: 'places Pods on Nodes' },
  autoscaler: {
    operations: ['UPDATE'],
    group: '*',
    resources: ['*/scale'],
    reason: 'carries out HorizontalPodAutoscalers',
  },
} as const;

/** A ServiceAccount needs its token, because the role `edit` may impersonate the accounts of its namespace. */
export function roleEntry(role: ControlPlaneRole, user: string): OperatorWrites {
  return { user, role, ...MAIN_WRITES[role], ...(accountOf(user) && { credential: 'token' }) };
}

export const hasRole = (
  operators: readonly OperatorWrites[] | undefined,
  role: ControlPlaneRole,
  user: string,
): boolean => operators?.some((one) => one.role === role && one.user === user) === true;

/** A role cannot be narrowed, so an entry must not look narrower to its voters. Undefined if the entry is valid. */
export function roleProblem(role: ControlPlaneRole, writes: OperatorWrites, appVersion: number): string | undefined {
  if (appVersion < SINCE_VERSION.controlPlaneRoles)
    return `${writes.user}: role needs version ${SINCE_VERSION.controlPlaneRoles} of the rules`;
  const {
    operations: [operation],
    group,
    resources: [resource],
  } = MAIN_WRITES[role];
  const isMainWrite =
    writes.operations.join() === operation && writes.group === group && writes.resources.join() === resource;
  if (isMainWrite && (writes.names ?? writes.namespaces ?? writes.ownerKinds) === undefined) return undefined;
  return `${writes.user}: the role ${role} needs the operation ${operation}, the group "${group}" and the resource ${resource}, without names, namespaces or ownerKinds`;
}

const SELECTED_NODE = '/metadata/annotations/volume.kubernetes.io~1selected-node';

/**
 * The role whose holder alone makes such a write. Scaling shows none: KEDA also scales, outside the bounds that the
 * role keeps. The answer only chooses advice.
 */
export function roleShownBy({
  operation,
  group,
  resource,
  subresource,
  paths,
}: ChangeAttributes): ControlPlaneRole | undefined {
  switch (`${operation} ${group}/${resource}/${subresource}`) {
    case 'CREATE /pods/binding':
      return 'scheduler';
    case 'UPDATE /persistentvolumeclaims/':
      return paths.join() === SELECTED_NODE ? 'scheduler' : undefined;
    case 'UPDATE autoscaling/horizontalpodautoscalers/status':
      return 'autoscaler';
    default:
      return undefined;
  }
}
