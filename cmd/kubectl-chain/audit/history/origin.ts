import type { ChainReader } from '../../../../src/client/reader.ts';
import type { Owner } from '../../../../src/modules/admission/types.ts';
import { resourceOfKind } from '../../../../src/client/builtin-resources.ts';
import { withScope } from '../../../../src/review/cluster/resource-types.ts';
import { objectHistory } from '../../../../src/review/records/history.ts';
import type { ObjectName } from '../../../../src/review/records/latest-change.ts';
import {
  describeRecords,
  referenceText,
  shownDecision,
  type RecordJson,
} from '../../../../src/review/records/record.ts';
import { screen } from '../../../../src/text/terminal.ts';

/** One step from an object that a controller made to the object that it was made for. */
export interface OriginJson {
  readonly group: string;
  readonly kind: string;
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** The record for this step: for an object with decisions, its newest admitted change before that time. Null: there is none. */
  readonly index: number | null;
  readonly entry: number | null;
  readonly operation: string;
  readonly actor: string;
  readonly org: string;
  readonly decision: string;
  readonly proposal: number | null;
}

/** Pod, ReplicaSet, Deployment: three are common, and custom resources add one or two. */
const stepsMax = 8;
/** Maximum number of records of one owner that are searched; they include status reports. */
const historyMax = 2_000;

/**
 * The chain of ownerReferences from a recorded write to the change that it was made for. Each step is a verified record of the object with exactly
 * that uid, in a history that is proven complete. The chain ends at an object without a known owner. `ownersInBody`: if an operator made the change
 * for a custom resource, only the content of the change names the owners.
 */
export async function originOf(
  reader: ChainReader,
  record: RecordJson,
  ownersInBody: (record: RecordJson) => Promise<readonly Owner[]>,
): Promise<readonly OriginJson[]> {
  const steps: OriginJson[] = [];
  let at = record;
  while (steps.length < stepsMax) {
    const [owner] = at.owners.length > 0 ? at.owners : await ownersInBody(at);
    if (owner === undefined) break;
    const found = await recordOfOwner(reader, at, owner);
    const { resource } = resourceOfKind(owner.group, owner.kind);
    steps.push({
      group: owner.group,
      kind: owner.kind,
      resource,
      namespace: found?.namespace ?? at.namespace,
      name: owner.name,
      uid: owner.uid,
      index: found?.index ?? null,
      entry: found?.entry ?? null,
      operation: found?.operation ?? '',
      actor: found?.actor ?? '',
      org: found?.org ?? '',
      decision: found?.undecided === undefined ? (found?.decision ?? '') : shownDecision(found),
      proposal: found?.proposal ?? null,
    });
    if (found === undefined) break;
    at = found;
  }
  return steps;
}

/** The last decision about the owner before the record, or its creation by the control plane. */
async function recordOfOwner(reader: ChainReader, before: RecordJson, owner: Owner): Promise<RecordJson | undefined> {
  const kind = resourceOfKind(owner.group, owner.kind);
  const { resource, isNamespaced } = await withScope(reader, before.cluster, kind, owner.name);
  const namespace = isNamespaced ? before.namespace : '';
  const object = { cluster: before.cluster, group: owner.group, resource, namespace, name: owner.name };
  const { records } = await objectHistory(reader, object as ObjectName, historyMax);
  const older = records.filter(({ index }) => index <= before.index);
  const lines = (await describeRecords(reader, older, records)).filter(
    (line) =>
      line.uid === owner.uid &&
      line.resource === resource &&
      line.name === owner.name &&
      line.subresource !== 'status' &&
      isBefore(line, before),
  );
  const decided = lines.filter(({ decision, operation }) => decision === 'ADMITTED' && operation !== 'DELETE');
  return (
    // An operator adds a finalizer to the object that it works for. That is not the reason for its work.
    decided.find(({ actor }) => actor !== before.actor) ??
    decided[0] ??
    lines.find(({ operation }) => operation === 'CREATE') ??
    lines.find(({ owners }) => owners.length > 0)
  );
}

function isBefore(line: RecordJson, other: RecordJson): boolean {
  return line.index < other.index || (line.index === other.index && (line.entry ?? 0) < (other.entry ?? 0));
}

export function originText(origin: readonly OriginJson[]): string {
  if (origin.length === 0) return '';
  const lines = origin.map((step) => {
    const what = `${step.kind} ${[step.namespace, step.name].filter((part) => part !== '').join('/')}`;
    if (step.index === null) return `${what}: not in the log (uid ${step.uid})`;
    const proposal = step.proposal === null ? '' : `, proposal/${step.proposal}`;
    const who = step.org === '' ? step.actor : `${step.actor} (${step.org})`;
    return `${what}: record ${referenceText({ index: step.index, entry: step.entry })}, ${step.operation} by ${who}, ${step.decision}${proposal}`;
  });
  return screen(['Made for:', ...lines.map((line, i) => '  '.repeat(i + 1) + line)]);
}
