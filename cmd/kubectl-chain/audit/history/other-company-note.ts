import {
  otherRollbackOf,
  otherRollbackText,
  rollbackKey,
  type OtherRollback,
} from '../../../../src/modules/admission/other-company-text.ts';
import type { RecordJson } from '../../../../src/review/records/record.ts';
import { screen } from '../../../../src/text/terminal.ts';

const rollbackIn = (line: RecordJson): OtherRollback | undefined =>
  otherRollbackOf(line, { ...line, user: line.actor });

/** One warning for each release that a user of another company has rolled back. `lines`: newest first. */
export function otherCompanyNote(lines: readonly RecordJson[]): string {
  const rollbacks = lines.toReversed().flatMap((line) => (line.persisted === false ? [] : (rollbackIn(line) ?? [])));
  const texts = [...Map.groupBy(rollbacks, rollbackKey).values()].map((same) =>
    otherRollbackText({ ...(same[0] as OtherRollback), objects: same.flatMap(({ objects }) => objects) }),
  );
  return screen(texts.map((text) => `warning: ${text}`));
}
