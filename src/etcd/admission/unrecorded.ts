import {
  at,
  jsonEqual,
  preconditionOf,
  excludedWrites,
  keepsWorkload,
  withoutPartialWrites,
  isTerminating,
  type ControllerPrecondition,
  type Exclusion,
} from '../../change/index.ts';
import type { JsonObject } from '../../types/json.ts';
import type { Governance } from './governance.ts';
import {
  approvesCertificate,
  differOnlyIn,
  normalSides,
  placeOf,
  replicasPathOf,
  type ObjectWrite,
} from './object-write.ts';
import { versionOf } from './stored-object.ts';

/** True, or the facts of which one must be true in the store. With none, the write needs a record. */
export type Exemption = true | readonly ControllerPrecondition[];

type IsAutoscaled = (replicas: number) => boolean;

/** Whether an honest API server makes such a write without an admitted record. Who asked it for the write is not known. */
export function exemptionOf(write: ObjectWrite, governance: Governance, isAutoscaled: IsAutoscaled): Exemption {
  const { resource, operation, before, after } = write;
  if (operation === 'UPDATE') return ofUpdate(write, governance, isAutoscaled);
  if (before !== null && (isTerminating(before) || write.custom?.isTerminating === true)) return true;
  const exclusions = [...governance.controlPlane, ...governance.operators];
  const excluded = byExclusions(
    excludedWrites(exclusions, operation, resource, before === null ? after : null, before),
  );
  const { namespace } = write.key;
  if (excluded === true || operation === 'CREATE' || namespace === '') return excluded;
  return [...excluded, { kind: 'namespace-deletion', namespace }];
}

function ofUpdate(write: ObjectWrite, governance: Governance, isAutoscaled: IsAutoscaled): Exemption {
  const { resource } = write;
  const { controlPlane, operators } = governance;
  const [after, before] = normalSides(write);
  const isApproval = approvesCertificate(write);
  const free = isApproval || !isStatusFree(write, governance) ? [] : [['status']];
  const partial = { isDeleting: isTerminating(before), hasGap: false, requests: [] };
  if (differOnlyIn(...withoutPartialWrites(partial, after, before), ...free)) return true;
  if (isMigration(write) && jsonEqual(after['metadata'], before['metadata'])) return true;

  const by = (exclusions: readonly Exclusion[], object: JsonObject, subresources: readonly string[]): Exemption =>
    byExclusions(excludedWrites(exclusions, 'UPDATE', resource, object, before, subresources));
  const replicas = replicasPathOf(write);
  const isScale = replicas !== undefined && differOnlyIn(after, before, replicas, ...free);
  if (isScale && (isAutoscaled(Number(at(after, ...replicas))) || by(operators, before, ['scale']) === true))
    return true;
  const subresources = isApproval ? ['approval'] : ['', 'status'];
  if (by(operators, after, subresources) === true) return true;
  return keepsWorkload(resource, after, before) ? by(controlPlane, after, subresources) : [];
}

/** Controllers write the status of built-in objects without a record. For a custom resource it can be part of the content, or have a policy. */
function isStatusFree({ key, resource, custom }: ObjectWrite, governance: Governance): boolean {
  return (
    custom === undefined ||
    (custom.hasStatus(resource.version) && !governance.governs(placeOf(resource, key), ['status']))
  );
}

/** The first write after a CRD got another storage version. Only its webhook knows what the object becomes. */
function isMigration({ resource: { version }, custom, before }: ObjectWrite): boolean {
  return custom?.isStoredIn(version) === true && custom.converts(versionOf(before ?? {}), version);
}

function byExclusions(matches: ReturnType<typeof excludedWrites>): Exemption {
  const preconditions: ControllerPrecondition[] = [];
  for (const { exclusion, review } of matches) {
    const precondition = preconditionOf(review, [exclusion]);
    if (precondition === undefined) return true;
    preconditions.push(precondition);
  }
  return preconditions;
}
