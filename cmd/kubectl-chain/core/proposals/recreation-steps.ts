const SAME = ['group', 'resource', 'subresource', 'namespace', 'name'] as const;
const OTHER: Readonly<Record<string, string>> = { DELETE: 'CREATE', CREATE: 'DELETE' };

type Step = Readonly<Record<'operation' | (typeof SAME)[number], string>>;

/** If a proposal deletes an object and creates it again: for one of the two changes, the index of the other. Otherwise -1. */
export function otherRecreationStep(changes: readonly Step[], step: Step): number {
  const other = OTHER[step.operation];
  return changes.findIndex((one) => one.operation === other && SAME.every((key) => one[key] === step[key]));
}

/** The line under the title of such a change; empty for others. */
export function recreationLine(changes: readonly Step[], step: Step): string {
  if (otherRecreationStep(changes, step) < 0) return '';
  return step.operation === 'DELETE'
    ? '! recreation, step 1 of 2: the object is deleted, and is missing until step 2\n'
    : '! recreation, step 2 of 2: it is created again, as a new object\n';
}
