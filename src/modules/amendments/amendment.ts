import type { ConfigChange } from '../../types/config-change.ts';
import { checkReplaces, invalidConfig, versionAt } from '../../execution/config-refusal.ts';
import type { Execution } from '../../execution/execution.ts';
import { amendmentKey, AMENDED_KEY } from './state-keys.ts';

/** Stores what readers see beside a record. It changes neither the record nor what is admitted. */
export function amendRecord(
  x: Execution,
  { type, record, action, text, replaces }: Extract<ConfigChange, { type: 'amendment-put' }>,
  proposal: number,
): void {
  const key = amendmentKey(record);
  checkReplaces(type, `record ${record}`, versionAt(x, x.docs.get(key)), replaces);
  if (record >= x.logSize) throw invalidConfig(type, `there is no record ${record} yet`);
  x.docs.put(key, { action, text, proposal });
  const amended = x.docs.get(AMENDED_KEY) ?? [];
  if (!amended.includes(record))
    x.docs.put(
      AMENDED_KEY,
      [...amended, record].sort((a, b) => a - b),
    );
}
