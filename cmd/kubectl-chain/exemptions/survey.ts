/** Who writes in a namespace. Writers state managers, owners and names themselves, so all of it is only a hint for people. */
import { customOwnerOf, tokenOf } from '../../../src/change/index.ts';
import { at, isList, isObject, textAt } from '../../../src/change/json.ts';
import { accountOf } from '../../../src/governance/accounts.ts';
import { auditKey } from '../../../src/schema/audit-keys.ts';
import type { ClusterId } from '../../../src/types/brand.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import type { Json } from '../../../src/types/json.ts';
import { clusterNameOf, type Session } from '../chain/session.ts';
import type { Inventory } from '../cluster/inventory.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { readRbac, type Rbac } from '../cluster/rbac.ts';
import { CONTROL_PLANE_USERS } from '../cluster/stand-ins.ts';
import { ReviewContext } from '../config/review-context.ts';

export type SeenWrite = ChangeAttributes & { readonly isRefused?: boolean };

export interface Survey {
  readonly inventory: Inventory;
  /** Undefined if it cannot be read. */
  readonly rbac: Rbac | undefined;
  /** Recent requests of controllers, whether admitted, warned or refused. */
  readonly logged: readonly SeenWrite[];
}

/** Without a session there is no log yet. `users`: read only their records, which reach further back. */
export async function surveyOf(
  kube: KubeApi,
  inventory: Inventory,
  session?: Session,
  users?: readonly string[],
): Promise<Survey> {
  const [rbac, logged = []] = await Promise.all([
    readRbac(kube),
    session && loggedWrites(session, inventory.namespace, users),
  ]);
  return { inventory, rbac, logged };
}

async function loggedWrites(
  session: Session,
  namespace: string,
  users: readonly string[] | undefined,
): Promise<readonly SeenWrite[]> {
  const cluster = await clusterNameOf(session);
  const log = new ReviewContext(session, () => Promise.resolve(undefined), undefined);
  const writes: SeenWrite[] = [];
  for (const query of users?.map((actor) => ({ actor })) ?? [{ namespace: auditKey.namespace(cluster, namespace) }])
    for await (const { leaf, transaction } of log.earlierRecords(query))
      if (transaction.payload.kind === 'mutation' && ['ADMITTED', 'REFUSED'].includes(leaf.result.decision))
        writes.push({ ...transaction.payload.attestation.attributes, isRefused: leaf.result.decision === 'REFUSED' });
  return writes.filter(
    (write) =>
      write.cluster === cluster && write.namespace === namespace && (users !== undefined || isProgram(write.user)),
  );
}

export const isProgram = (user: string): boolean => accountOf(user) !== undefined && !CONTROL_PLANE_USERS.has(user);

/** A write that has left a trace in an object. Its user is unknown. */
export interface Trace {
  readonly by: 'field manager' | 'controller of';
  readonly name: string;
  readonly write: ChangeAttributes;
}

/** The control plane, and the tools of people. */
const NO_PROGRAM =
  /^(kubectl|kube-(apiserver|controller-manager|scheduler)$|(kubelet|kwok|k3s|k9s|helm|before-first-apply|unknown|)$)/;

export function tracesIn({ namespace, objects }: Inventory): readonly Trace[] {
  return objects.flatMap(({ resource: { group, version, resource }, object }): readonly Trace[] => {
    const owner = customOwnerOf([object]);
    const creation: ChangeAttributes = {
      ...{ cluster: '' as ClusterId, uid: '', resourceVersion: '', user: '', groups: [], options: '' },
      ...{ group, version, resource, subresource: '', namespace, name: textAt(object, 'metadata', 'name') },
      operation: 'CREATE',
      generatedName: textAt(object, 'metadata', 'generateName') !== '',
      paths: [''],
      pathsTruncated: true,
      ...(group === '' && resource === 'secrets' && { secretType: textAt(object, 'type') }),
      ...(owner !== undefined && { owner }),
    };
    const managed = at(object, 'metadata', 'managedFields');
    const updates = (isList(managed) ? managed : []).flatMap((entry): readonly Trace[] => {
      const [name, subresource] = [textAt(entry, 'manager'), textAt(entry, 'subresource')];
      const paths = pathsIn(at(entry, 'fieldsV1'), '');
      const isOwner = owner !== undefined && paths.some((path) => path.startsWith('/metadata/ownerReferences'));
      if (isOwner || NO_PROGRAM.test(name)) return [];
      return [
        {
          by: 'field manager',
          name,
          write: { ...creation, operation: 'UPDATE', subresource, paths, pathsTruncated: false },
        },
      ];
    });
    return owner === undefined ? updates : [{ by: 'controller of', name: owner, write: creation }, ...updates];
  });
}

/** The leaves of a set of managed fields (sigs.k8s.io/structured-merge-diff, fieldpath/serialize-pe.go). */
function pathsIn(fields: Json | undefined, pointer: string): readonly string[] {
  const children = Object.entries(isObject(fields) ? fields : {}).filter(([key]) => /^[fk]:/.test(key));
  if (children.length === 0) return [pointer];
  return children.flatMap(([key, child]) => {
    const segment = key.startsWith('f:') ? key.slice(2) : (JSON.parse(key.slice(2)) as Record<string, string>);
    return pathsIn(child, `${pointer}/${tokenOf(segment)}`);
  });
}
