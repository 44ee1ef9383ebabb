import type { LoggedRecord } from '../../../../src/client/log-range.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { engagedBrake } from '../../../../src/modules/emergency/brake.ts';
import { holderId } from '../../../../src/modules/emergency/holders.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import type { Decisions } from './decisions.ts';
import { type Row } from './row.ts';

/** A brake, a break-glass or an access has the time at which it would expire. This finds out whether it ended before that. */
export class EarlyEnds {
  readonly #decisions: Decisions;
  readonly #closings: { readonly what: string; readonly timeMs: number; readonly brake?: string }[] = [];
  /** By the version that a vote names: colleagues can have a brake each, and a vote releases only one. */
  readonly #brakeAuthors = new Map<string, string>();
  /** By the id of the incident: closing the break-glass of one team leaves the others open. */
  readonly #holders = new Map<number, string>();

  constructor(decisions: Decisions) {
    this.#decisions = decisions;
    for (const { change, row } of decisions.configuration.changes)
      if (change.type === 'brake-set' && change.untilMs === 0)
        this.#closings.push({ what: `brake ${change.org}`, timeMs: Date.parse(row.time), brake: change.replaces });
  }

  /** Only for records that the chain accepted. */
  add({ index, transaction: { payload } }: LoggedRecord, timeMs: number): void {
    if (payload.kind === 'brake')
      this.#brakeAuthors.set(versionOf(engagedBrake(payload, timeMs)), `${payload.org}/${payload.member}`);
    if (payload.kind === 'access-close') this.#closings.push({ what: `access ${payload.proposal}`, timeMs });
    if (payload.kind !== 'breakglass') return;
    if (payload.open === null) this.#closings.push({ what: `break-glass ${holderId(payload)}`, timeMs });
    else this.#holders.set(payload.open.continues ?? index, holderId(payload));
  }

  /** Call this after all records were added. */
  applyTo(row: Row): Row {
    const { exception, author, proposal, incident = -1, time, until } = row;
    if (until === undefined || until === null) return row;
    // The row of a planned brake has its real end, and the release of its author's own brake does not move that.
    if (exception === 'brake' && row.type === 'event' && proposal !== null) return row;
    const what = `${exception} ${exception === 'access' ? proposal : (this.#holders.get(incident) ?? author.split('/')[0])}`;
    const own = this.#closings.filter(({ brake = '' }) => (this.#brakeAuthors.get(brake) ?? author) === author);
    const endMs = Math.min(
      ...(this.#decisions.breakGlassEnds.get(incident) ?? []).filter((ms) => ms >= Date.parse(time)),
      ...own.filter((one) => one.what === what && one.timeMs >= Date.parse(time)).map((one) => one.timeMs),
    );
    return endMs < Date.parse(until) ? { ...row, until: timeOf(endMs) } : row;
  }
}
