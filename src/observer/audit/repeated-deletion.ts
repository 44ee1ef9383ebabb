import type { ObjectName } from '../drift/tracked-object.ts';
import type { RecordReader } from '../log/record-reader.ts';

/** Block times and the API server's clock differ, and the record of a controller's deletion comes after it. */
const slackMs = 10_000;

/** Whether the log shows that the object's deletion had begun at this time. The API server answers another DELETE of it without calling any webhook. */
export async function wasBeingDeleted(
  records: Pick<RecordReader, 'writes'>,
  { group, resource, namespace, name }: ObjectName,
  atMs: number,
): Promise<boolean> {
  const place = { group, resource, name, namespace: group === '' && resource === 'namespaces' ? name : namespace };
  for await (const write of records.writes('object', place)) {
    if (write === null) break;
    const { attributes, timeMs } = write;
    if (attributes.resource !== resource || attributes.name !== name || timeMs > atMs + slackMs) continue;
    if (attributes.operation === 'DELETE' || attributes.subresource === 'eviction') return true;
    if (attributes.operation === 'CREATE' && attributes.subresource === '' && timeMs < atMs - slackMs) break;
  }
  return false;
}
