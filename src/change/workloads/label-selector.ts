import type { Json } from '../../types/json.ts';
import { listAt, member, textAt } from '../json.ts';

/** A LabelSelector of Kubernetes; an absent one selects everything. A requirement on a label that is not known counts as met. */
export function selectsLabels(
  selector: Json | undefined,
  labels: Json | undefined,
  isKnown: (key: string) => boolean = () => true,
): boolean {
  const exact = Object.entries(member(selector, 'matchLabels') ?? {}) as [string, Json][];
  return [
    ...exact.map(([key, value]) => ({ key, operator: 'In', values: [value] })),
    ...listAt(selector, 'matchExpressions'),
  ].every((requirement) => {
    const [key, operator] = [textAt(requirement, 'key'), textAt(requirement, 'operator')];
    const value = member(labels, key);
    const isThere = value !== undefined && (!operator.endsWith('In') || listAt(requirement, 'values').includes(value));
    return !isKnown(key) || isThere === ['In', 'Exists'].includes(operator);
  });
}
