import { setTimeout as sleep } from 'node:timers/promises';
import { at } from '../../../src/change/json.ts';
import type { FindingPayload, FoundObject } from '../../../src/modules/findings/types.ts';
import type { ObserverStatus } from '../../../src/types/observing.ts';
import { proposalIn } from '../harness/committee.ts';
import { openFindings } from '../harness/findings.ts';
import { until } from '../harness/outage.ts';
import { plugin } from './client.ts';
import type { Touched } from './events.ts';
import { AUTHOR, WAIT_MS, type Bypass, type Run } from './run.ts';

/** An observer's status says that an object waits only after two seconds without progress. */
const IDLE_MS = 2_500;
const ABOUT_THE_GATE = ['webhook', 'canary', 'guard'];

/** Also true for what a controller made from the bypassed object, which has its name. */
const follows = (found: FoundObject, { name, revision }: Bypass): boolean =>
  found.name.includes(name) && (found.reason === 'unasked' || Number(found.resourceVersion) >= revision);

/** Judges every report of every observer on the log: a finding in the state lists only its first objects. */
export class FindingsCheck {
  readonly #run: Run;
  readonly #bypasses: Bypass[] = [];
  #reports: FindingPayload[] = [];
  #readThrough = -1;

  constructor(run: Run) {
    this.#run = run;
  }

  /**
   * Fails for each bypass without a finding, and each finding without a bypass. Then the committee ratifies what is open.
   * `withoutGate`: the gate was away since the last inspection, and these objects were written meanwhile.
   */
  async inspect(withoutGate?: readonly Touched[]): Promise<void> {
    const { journal } = this.#run;
    const bypasses = this.#run.bypasses.splice(0);
    this.#bypasses.push(...bypasses);
    await this.#untilCompared();
    const areFound = async (): Promise<boolean> => {
      await this.#read();
      return bypasses.every((bypass) => this.#isFound(bypass));
    };
    // The loop below names those that are missing.
    await until('the bypasses are found', areFound, WAIT_MS).catch(() => {});
    for (const bypass of bypasses) {
      if (this.#isFound(bypass)) journal.count('bypassesFound');
      else journal.fail(`bypass not found: ${bypass.resource}`, bypass.name, bypass.how);
    }
    try {
      await until('no finding is open', () => this.#ratify(), WAIT_MS);
    } finally {
      await this.#read();
      for (const report of this.#reports.splice(0)) this.#judge(report, withoutGate);
    }
  }

  #isFound(bypass: Bypass): boolean {
    const faultyMax = Math.floor((this.#run.committee.people.length - 1) / 3);
    const names = (found: FoundObject): boolean =>
      found.resource === bypass.resource && found.name === bypass.name && follows(found, bypass);
    return new Set(this.#reports.filter(({ objects }) => objects.some(names)).map(({ node }) => node)).size > faultyMax;
  }

  #judge(
    { finding, subject, detail, objects, objectCount, node }: FindingPayload,
    withoutGate?: readonly Touched[],
  ): void {
    const { journal } = this.#run;
    if (withoutGate !== undefined && ABOUT_THE_GATE.includes(finding)) return;
    if (objectCount === 0) journal.fail(`false finding: ${finding}`, subject, detail);
    for (const found of objects) {
      const { resource, name, reason, resourceVersion } = found;
      if (this.#bypasses.some((bypass) => follows(found, bypass))) continue;
      if (withoutGate?.some((one) => one.resource === resource && (one.name ?? name) === name)) continue;
      journal.fail(`false finding: ${resource} ${reason}`, name, `${node} reports version ${resourceVersion}`);
    }
  }

  async #read(): Promise<void> {
    const reports: FindingPayload[] = [];
    let newest = this.#readThrough;
    for (let before = {}; ;) {
      const { records, next } = await this.#run.committee.records({ kind: 'finding', limit: '50', ...before });
      const unread = records.filter(({ index }) => index > this.#readThrough);
      for (const {
        index,
        transaction: { payload },
      } of unread) {
        newest = Math.max(newest, index);
        if (payload.kind === 'finding' && payload.holds) reports.unshift(payload);
      }
      if (next === null || unread.length < records.length) break;
      before = { before: String(next) };
    }
    this.#reports.push(...reports);
    this.#readThrough = newest;
  }

  /** Returns when each observer has watched everything, and had nothing left to compare or report. */
  async #untilCompared(): Promise<void> {
    const deadline = performance.now() + WAIT_MS;
    const idle = new Map<number, { readonly compared: number | undefined; readonly sinceMs: number }>();
    for (const done = new Set<number>(); ; await sleep(500)) {
      const statuses = await this.#run.committee.reader.statuses();
      const obstacles = statuses.flatMap(({ status }, node) => {
        const { looks = [], coverage } = (at(status, 'cluster', 'observing') ?? {}) as Partial<ObserverStatus>;
        const waiting = looks.filter(({ name, reason }) => ['objects', 'reports'].includes(name) && reason !== '');
        const last = idle.get(node);
        if (!coverage || last?.compared !== coverage.compared)
          idle.set(node, { compared: coverage?.compared, sinceMs: performance.now() });
        else if (waiting.length === 0 && performance.now() - last.sinceMs > IDLE_MS) done.add(node);
        return done.has(node) ? [] : [`node ${node}: ${waiting[0]?.reason ?? JSON.stringify(coverage)}`];
      });
      if (obstacles.length === 0) return;
      if (performance.now() > deadline)
        return this.#run.journal.fail('observers do not finish', '', obstacles.join('; '));
    }
  }

  /** True if nothing was open. A ratification fails if observers add to its finding during the vote. */
  async #ratify(): Promise<boolean> {
    const { committee, voters } = this.#run;
    const open = (await openFindings(committee.reader)).filter(({ state }) => state === 'CONFIRMED');
    // `install` repairs those; a ratification would accept that the gate is missing.
    const ids = open.filter(({ kind }) => !ABOUT_THE_GATE.includes(kind)).map(({ id }) => String(id));
    if (ids.length > 0) {
      // The review, on standard error, can name other proposals.
      const { stdout } = await plugin(this.#run, ['propose', 'ratify', ...ids, '--yes', '--output=name']);
      const proposal = await committee.proposal(proposalIn(stdout));
      await Promise.all([...new Set([AUTHOR, ...voters])].map((person) => committee.vote(person, proposal)));
    }
    return open.length === 0;
  }
}
