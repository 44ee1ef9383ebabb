import { someOf } from '../../../../src/codec/english.ts';
import { quantityText } from '../../../../src/files/disk-space.ts';
import type { ObserverMemory } from '../../../../src/types/observing.ts';
import type { ClusterReport } from '../gate/observer-reports.ts';

const GIB = 2 ** 30;
const WARNING_SHARE = 0.8;
/** The advised limit ends the warning too, and leaves room to grow. */
const HEADROOM = 1.5;
/** V8 gives its heap half of the limit, but no more than half of this below a limit of 15 GiB. */
const USEFUL_LIMIT_GIB_MAX = 4;
const HEAP_MIB_PER_GIB = 512;
const NAMED_MAX = 3;

/** `reasons`: governed objects do not fit in a node's memory. `warnings`: they soon will not. */
export function memoryHealth(reports: readonly ClusterReport[]): Record<'reasons' | 'warnings', readonly string[]> {
  const [reasons, warnings] = [new Set<string>(), new Set<string>()];
  for (const { org, observing } of reports) {
    if (observing?.memory === undefined) continue;
    const { governedBytes, governedBytesMax, uncompared } = observing.memory;
    const sizes = `the governed objects take ${quantityText(governedBytes)}, but the node has room for ${quantityText(governedBytesMax)}`;
    const rest = `${sizes}. ${remedy(observing.memory)}`;
    if (uncompared.length > 0)
      reasons.add(
        `the node of ${org} does not have enough memory to check ${someOf(uncompared, NAMED_MAX)} for bypasses: ${rest}`,
      );
    else if (governedBytes > WARNING_SHARE * governedBytesMax)
      warnings.add(`the node of ${org} is running out of memory: ${rest}`);
  }
  return { reasons: [...reasons], warnings: [...warnings] };
}

function remedy({ limitBytes, neededLimitBytes }: ObserverMemory): string {
  const leastGib = Math.floor(Math.max(limitBytes, neededLimitBytes) / GIB) + 1;
  const gib = Math.max(leastGib, Math.ceil((HEADROOM * neededLimitBytes) / GIB));
  if (leastGib > USEFUL_LIMIT_GIB_MAX)
    return `It needs a memory limit of ${gib}Gi, and also NODE_OPTIONS=--max-old-space-size=${gib * HEAP_MIB_PER_GIB}: see docs/install/sizing.md`;
  return `Raise its memory limit. If it runs as a pod: kubectl chain node set resources.limits.memory=${Math.min(gib, USEFUL_LIMIT_GIB_MAX)}Gi`;
}
