import type { PredictedRequest } from './canonical.ts';
import type { ChangeCounter, ObjectWithLive } from './predict-request.ts';

export type Predict = (objects: readonly ObjectWithLive[]) => Promise<readonly PredictedRequest[]>;

/** Each batch starts a kubectl, so none is smaller. */
const BATCH_MIN = 100;

/** One request for each object. If they may be too many changes, it predicts them in batches, so that `counter` can end the dry runs early. */
export async function predictInBatches(
  objects: readonly ObjectWithLive[],
  predict: Predict,
  counter: ChangeCounter | undefined,
): Promise<readonly PredictedRequest[]> {
  if (counter === undefined || objects.length <= counter.room()) return predict(objects);
  // New objects may depend on each other, so they stay together.
  const created = [...(await predict(objects.filter(({ old }) => old === null)))];
  await counter.add(created);
  const existing = objects.filter(({ old }) => old !== null);
  const updates = new Map<ObjectWithLive, PredictedRequest | undefined>();
  while (existing.length > 0) {
    const batch = existing.splice(0, Math.max(BATCH_MIN, counter.room() + 1));
    const requests = await predict(batch);
    await counter.add(requests);
    batch.forEach((one, i) => updates.set(one, requests[i]));
  }
  return objects.map((one) => (one.old === null ? created.shift() : updates.get(one)) as PredictedRequest);
}
