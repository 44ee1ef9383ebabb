/**
 * The colour answers one question: could a governed change in the report's scope have passed without its votes? The rows of other scopes never get here.
 * An exception counts in the period in which it let changes pass. The end of a period decides only what was not settled yet.
 */
import type { Term } from './owners.ts';
import type { Exception, Row } from './row.ts';

type Rule = (row: Row, period: Term) => boolean;

const always: Rule = () => true;
const never: Rule = () => false;

/** Whether a row counts although it is not unresolved. */
const COUNTS: Readonly<Record<Exception, Rule>> = {
  // Nobody can say what passed.
  incomplete: always,
  'data-loss': always,
  'gate-open': always,
  gap: always,
  unobserved: always,
  finding: ({ carriedOver }) => carriedOver !== true,

  // A ratification supplies the votes. The log has each use of a break-glass, but only its end shows that no more will follow.
  'break-glass': ({ until }, period) => (until ?? period.until) > period.until,
  ticket: never,
  // Only if a policy asked for votes, and the change had none.
  'no-quorum': ({ type, secondPerson }) => type === 'change' && secondPerson === false,
  // A policy on trial does not count by itself, but a change that it let pass without any votes does.
  warned: ({ basis }) => basis === 'warning' || basis === '',

  // The votes that the policies asked for were given.
  access: never,
  'other-company': never,
  'self-approved': never,
  exempt: never,
  weakened: never,
  'step-in': never,
  // These only stop changes.
  brake: never,
  'frozen-key': never,
};

/** Whether the row keeps a report from being green. It makes the report red if it is unresolved, and otherwise amber. */
export const countsAgainst = (row: Row, period: Term): boolean =>
  row.unresolved || (row.exception !== null && row.effect?.harmless !== true && COUNTS[row.exception](row, period));
