import type { Json } from '../../types/json.ts';
import { at, textAt } from '../json.ts';

export interface Scaling {
  readonly kind: string;
  readonly name: string;
  readonly replicas: number;
  /** Zero replicas switch an autoscaler off. */
  readonly wasZero?: boolean;
}

/** Whether this HorizontalPodAutoscaler may ask for that. Its controller also resolves a kind in lower case. */
export function mayScale(autoscaler: Json | undefined, { kind, name, replicas, wasZero }: Scaling): boolean {
  const spec = at(autoscaler, 'spec');
  return (
    [kind, kind.toLowerCase()].includes(textAt(spec, 'scaleTargetRef', 'kind')) &&
    textAt(spec, 'scaleTargetRef', 'name') === name &&
    (wasZero !== true || at(spec, 'minReplicas') === 0) &&
    replicas >= Number(at(spec, 'minReplicas') ?? 1) &&
    replicas <= Number(at(spec, 'maxReplicas'))
  );
}
