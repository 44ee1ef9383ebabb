import { differOnlyIn, approvesCertificate, normalSides, placeOf, type ObjectWrite } from '../object-write.ts';
import type { Governance } from '../governance.ts';
import { orphans } from '../stored-object.ts';
import { ALL_OBJECTS, VOTED } from './all-objects.ts';
import { CREDENTIALS } from './credentials.ts';
import { added, changedKeys, removed, type Candidate, type Changes, type Entry, type Others } from './entry.ts';
import { mutatorMarks } from './mutator-marks.ts';
import { NODES } from './nodes.ts';
import { SERVICES } from './services.ts';
import { START_UP } from './start-up.ts';
import { VOLUMES } from './volumes.ts';
import { WORKLOADS } from './workloads.ts';

/**
 * All writes of governed objects that need no record, by the headings of docs/reference/store-writes.md. The gate makes no admitted record for one of
 * its exclusions, so what a controller really does with an exclusion must be here. Nothing else of it may be: the sender states the user.
 */
export const UNRECORDED: Readonly<Record<string, readonly Entry[]>> = {
  'All objects': ALL_OBJECTS,
  Workloads: WORKLOADS,
  Volumes: VOLUMES,
  Services: SERVICES,
  Nodes: NODES,
  Credentials: CREDENTIALS,
  'Start of an API server': START_UP,
  Mutators: [mutatorMarks(passesForKind)],
};

const ENTRIES = Object.values(UNRECORDED).flat();

/** True if the list has the write whatever else is stored. Otherwise the question to ask after the read barrier. */
export function exemptionOf(
  write: ObjectWrite,
  governance: Governance,
  others: Others,
): true | (() => Promise<boolean>) {
  const candidate = candidateOf(write, governance);
  // No built-in controller does this. The dependents would outlive every voted change of their owner.
  const beginsOrphaning = write.before !== null && orphans(write.after) && !orphans(write.before);
  const entries = beginsOrphaning ? [VOTED] : ENTRIES;
  return (
    entries.some((entry) => entry.given === undefined && fits(entry, candidate)) ||
    (() => passes(entries, candidate, others))
  );
}

async function passes(entries: readonly Entry[], candidate: Candidate, others: Others): Promise<boolean> {
  for (const entry of entries)
    if (fits(entry, candidate) && ((await entry.given?.(candidate, others)) ?? true)) return true;
  return false;
}

function passesForKind(candidate: Candidate, others: Others): Promise<boolean> {
  return passes(
    ENTRIES.filter(({ kinds }) => kinds !== undefined),
    candidate,
    others,
  );
}

function candidateOf(write: ObjectWrite, governance: Governance): Candidate {
  const { operation, key } = write;
  const [after, before] =
    operation === 'UPDATE' ? normalSides(write) : [(operation === 'CREATE' && write.after) || {}, write.before ?? {}];
  const free = isStatusFree(write, governance) ? [['status']] : [];
  return { write, governance, namespace: key.namespace, name: key.name, before, after, free };
}

/** Controllers write the status of built-in objects without a record. For a custom resource it can be part of the content, or have a policy. */
function isStatusFree(write: ObjectWrite, governance: Governance): boolean {
  const { key, resource, custom } = write;
  if (custom === undefined) return !approvesCertificate(write);
  return custom.hasStatus(resource.version) && !governance.governs(placeOf(resource, key), ['status']);
}

function fits({ kinds, operations, changes, when }: Entry, candidate: Candidate): boolean {
  const { operation, resource, custom } = candidate.write;
  return (
    operations.includes(operation) &&
    (kinds === undefined || (custom === undefined && kinds.includes(resource.kind))) &&
    (changes === undefined || operation !== 'UPDATE' || changesOnly(changes, candidate)) &&
    (when === undefined || when(candidate))
  );
}

function changesOnly(changes: Changes, candidate: Candidate): boolean {
  const { before, after, free } = candidate;
  const changed = {
    labels: changedKeys(candidate, 'metadata', 'labels'),
    annotations: changedKeys(candidate, 'metadata', 'annotations'),
    finalizers: [added, removed].flatMap((some) => some(candidate, 'metadata', 'finalizers') as readonly string[]),
  };
  const parts = ['labels', 'annotations', 'finalizers'] as const;
  const paths = [
    ...parts.map((part) => ['metadata', part]),
    ...(changes.fields ?? []).map((field) => field.split('.')),
  ];
  return (
    parts.every((part) => changed[part].every((key) => changes[part]?.some((pattern) => isNamed(key, pattern)))) &&
    differOnlyIn(after, before, ...paths, ...free)
  );
}

const isNamed = (key: string, pattern: string): boolean =>
  pattern.endsWith('*') ? key.startsWith(pattern.slice(0, -1)) : key === pattern;
