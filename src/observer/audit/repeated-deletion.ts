import type { ObjectName } from '../drift/tracked-object.ts';
import type { LoggedWrite, RecordReader } from '../log/record-reader.ts';

/** Block times and the API server's clock differ, and the record of a controller's deletion comes after it. */
const slackMs = 10_000;

interface Deps {
  readonly records: Pick<RecordReader, 'writes'>;
  readonly caughtUp: () => Promise<unknown>;
  readonly sleep: (ms: number) => Promise<void>;
}

/** Whether the log shows that the object's deletion had begun at this time. The API server answers another DELETE of it without calling any webhook. */
export async function wasBeingDeleted(deps: Deps, object: ObjectName, atMs: number): Promise<boolean> {
  await deps.caughtUp();
  for await (const { timeMs } of deletions(deps, object, atMs)) if (timeMs <= atMs + slackMs) return true;
  // A controller's deletion may still be in a node's spool.
  await deps.sleep(slackMs);
  // No slack here: by now the log may also have the kubelet's DELETE, which follows a bypass too.
  for await (const { receivedMs = Infinity } of deletions(deps, object, atMs)) if (receivedMs <= atMs) return true;
  return false;
}

/** Newest first, back to the creation of the object that had this name at `atMs`. */
async function* deletions(
  { records }: Deps,
  { group, resource, namespace, name }: ObjectName,
  atMs: number,
): AsyncGenerator<LoggedWrite, void> {
  const place = { group, resource, name, namespace: group === '' && resource === 'namespaces' ? name : namespace };
  for await (const write of records.writes('object', place)) {
    if (write === null) return;
    const { attributes, timeMs } = write;
    if (attributes.resource !== resource || attributes.name !== name) continue;
    if (attributes.operation === 'DELETE' || attributes.subresource === 'eviction') yield write;
    if (attributes.operation === 'CREATE' && attributes.subresource === '' && timeMs < atMs - slackMs) return;
  }
}
