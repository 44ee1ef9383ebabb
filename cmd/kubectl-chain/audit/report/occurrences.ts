import { isException, type Exception, type Row } from './row.ts';

/** What the exceptions of a period are counted in; `(s)` marks the plural. An incident or a vote has several rows, and counts once. */
const NOUNS = {
  incomplete: 'reason(s) why this report is not proven complete',
  'data-loss': 'restore(s) that lost records',
  'break-glass': 'break-glass incident(s)',
  ticket: 'use(s) of an emergency ticket',
  access: 'grant(s) of access for an incident',
  'no-quorum': 'governed change(s) let in during an outage',
  brake: 'brake(s)',
  'brake-vote': 'vote(s) on a brake',
  finding: 'finding(s)',
  impersonated: 'write(s) under a false name',
  warned: 'change(s) that a policy only warned about',
  suspended: 'period(s) in which a policy only warned',
  'other-company': 'release(s) with a rollback by another company',
  'self-approved': 'self-approved proposal(s)',
  exempt: 'exempt user(s) who wrote',
  weakened: 'vote(s) that weakened the rules',
  'gate-open': 'period(s) in which the gate was not fully installed',
  gap: 'gap(s) in the records',
  unobserved: 'period(s) without proof of monitoring',
  'frozen-key': 'frozen key(s)',
  'step-in': 'step-in(s) of the committee',
  'stepped-in': 'proposal(s) that the committee approved for a team',
} satisfies Record<Exception, string> & Record<string, string>;

type Kind = keyof typeof NOUNS;

/** How often one kind of exception occurred. */
export interface Occurrence {
  readonly kind: Kind;
  /** The `exception` of its rows. Under that name, a script that searches for the rows would find the summary. */
  readonly category: Exception;
  readonly count: number;
  /** Of the count, those that were open at the end of the period. */
  readonly unresolved: number;
  /** Of the count, those that do not count against the report. Absent if there are none. */
  readonly harmless?: number;
}

export const occurrenceText = (kind: Kind, count: number): string =>
  `${count} ${NOUNS[kind].replace('(s)', count === 1 ? '' : 's')}`;

function kindOf(exception: Exception, { type, stepIn }: Row): Kind {
  if (exception === 'step-in' && stepIn !== undefined) return 'stepped-in';
  if (exception === 'brake' && type === 'configuration') return 'brake-vote';
  if (exception === 'finding' && type === 'change') return 'impersonated';
  return exception === 'warned' && type === 'event' ? 'suspended' : exception;
}

const COUNTED_BY_PROPOSAL: readonly Kind[] = [
  'access',
  'brake',
  'brake-vote',
  'self-approved',
  'weakened',
  'stepped-in',
];

export class Occurrences {
  readonly #counts = new Map<Kind, Occurrence>();
  /** Of each incident and proposal so far, whether it has an unresolved row. */
  readonly #seen = new Map<string, boolean>();

  add(row: Row): void {
    // Its finding has a row too, and is the exception.
    if (!isException(row) || row.bypass !== undefined) return;
    const { exception } = row;
    const kind = kindOf(exception, row);
    const release = kind === 'other-company' ? row.grant?.proposal : undefined;
    const id = row.incident ?? release ?? (COUNTED_BY_PROPOSAL.includes(kind) ? row.proposal : null);
    const wasUnresolved = this.#seen.get(`${kind} ${id}`);
    if (id !== null) this.#seen.set(`${kind} ${id}`, row.unresolved || wasUnresolved === true);
    const { count = 0, unresolved = 0, harmless: before = 0 } = this.#counts.get(kind) ?? {};
    const harmless = before + Number(row.effect?.harmless === true);
    this.#counts.set(kind, {
      kind,
      category: exception,
      count: count + Number(wasUnresolved === undefined),
      unresolved: unresolved + Number(row.unresolved && wasUnresolved !== true),
      ...(harmless > 0 && { harmless }),
    });
  }

  get all(): readonly Occurrence[] {
    return (Object.keys(NOUNS) as Kind[]).flatMap((kind) => this.#counts.get(kind) ?? []);
  }
}
