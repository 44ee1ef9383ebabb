const SAME = ['group', 'resource', 'subresource', 'namespace', 'name'] as const;
const OTHER: Readonly<Record<string, string>> = { DELETE: 'CREATE', CREATE: 'DELETE' };

type Step = Readonly<Record<'operation' | (typeof SAME)[number], string>>;

/** If a proposal deletes an object and creates it again: for one of the two changes, the index of the other. Otherwise -1. */
export function otherRecreationStep(changes: readonly Step[], step: Step): number {
  const other = OTHER[step.operation];
  return changes.findIndex((one) => one.operation === other && SAME.every((key) => one[key] === step[key]));
}
