import { hookEntryName, openEntryName, textAt, withoutZone } from '../../change/index.ts';
import type { JsonObject } from '../../types/json.ts';

/** The webhooks that these webhook configurations split into two zones. Either entry shows it: without its open entry, a webhook records nothing there. */
export function zonedHooks(hooks: readonly string[], configurations: readonly JsonObject[]): readonly string[] {
  const entries = configurations.flatMap((object) => (object['webhooks'] ?? []) as readonly JsonObject[]);
  const named = (name: string): readonly JsonObject[] => entries.filter((entry) => textAt(entry, 'name') === name);
  return hooks.filter(
    (hook) =>
      named(openEntryName(hookEntryName(hook))).length > 0 ||
      named(hookEntryName(hook)).some((entry) => withoutZone(entry).zone !== undefined),
  );
}
