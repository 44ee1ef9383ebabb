import { timeOf } from '../../../../../src/client/time-text.ts';
import { UNIT_MS } from '../../../../../src/files/duration.ts';
import { numberText } from '../progress.ts';
import { isException, type Row } from '../row.ts';
import type { Scope } from '../scope.ts';
import { markup, type Content } from '../../../../../src/text/html.ts';

const { m: MINUTE_MS, h: HOUR_MS, d: DAY_MS } = UNIT_MS;
const STEPS = [
  [MINUTE_MS, 'minute'],
  [10 * MINUTE_MS, '10 minutes'],
  [HOUR_MS, 'hour'],
  [DAY_MS, 'day'],
  [7 * DAY_MS, 'week'],
  [30 * DAY_MS, '30 days'],
  [365 * DAY_MS, '365 days'],
] as const;
const BARS_MAX = 100;
const [WIDTH, HEIGHT, LEFT, TOP, BOTTOM] = [1000, 190, 56, 10, 24];
/** From the bottom of a bar upwards. */
const SERIES = [
  ['approved', 'under an approval'],
  ['free', 'needed no approval'],
  ['exception', 'exceptional or exempt'],
] as const;

type Bar = Record<(typeof SERIES)[number][0], number>;
type Step = (typeof STEPS)[number];

/** Changes over time as stacked bars. It contains no text of users. */
export class Chart {
  readonly #step: Step;
  readonly #startMs: number;
  readonly #bars: readonly Bar[];

  constructor({ sinceMs, untilMs }: Scope) {
    this.#step = STEPS.find(([ms]) => (untilMs - sinceMs) / ms < BARS_MAX) ?? STEPS[6];
    this.#startMs = sinceMs - (sinceMs % Math.min(this.#step[0], DAY_MS));
    this.#bars = Array.from({ length: this.#barAt(untilMs) + 1 }, () => ({ approved: 0, free: 0, exception: 0 }));
  }

  add(row: Row): void {
    const { type, time, basis, proposal } = row;
    const bar = type === 'change' ? this.#bars[this.#barAt(Date.parse(time))] : undefined;
    if (bar !== undefined)
      bar[isException(row) || basis === 'exemption' ? 'exception' : proposal === null ? 'free' : 'approved'] += 1;
  }

  figure(): Content {
    return figureOf(this.#bars, this.#startMs, this.#step);
  }

  #barAt(ms: number): number {
    return Math.floor((ms - this.#startMs) / this.#step[0]);
  }
}

function figureOf(bars: readonly Bar[], startMs: number, [stepMs, unit]: Step): Content {
  const { length } = bars;
  const highest = Math.max(2, ...bars.map(({ approved, free, exception }) => approved + free + exception));
  const magnitude = 10 ** Math.floor(Math.log10(highest / 2));
  const top = 2 * magnitude * Math.ceil(highest / 2 / magnitude);
  const [slot, floor] = [(WIDTH - LEFT) / length, HEIGHT - BOTTOM];
  const width = Math.min(slot * 0.8, 48);
  const heightOf = (count: number): number => (count / top) * (floor - TOP);
  const labelOf = (bar: number): string =>
    timeOf(startMs + bar * stepMs)
      .slice(0, stepMs < DAY_MS ? 16 : 10)
      .replace('T', ' ');
  const grid = [0, top / 2, top].map((count) => {
    const y = floor - heightOf(count);
    return markup`<line x1="${LEFT}" x2="${WIDTH}" y1="${y}" y2="${y}"/><text x="${LEFT - 8}" y="${y + 4}" text-anchor="end">${numberText(count)}</text>`;
  });
  const drawn = bars.map((bar, i) => {
    const middle = LEFT + (i + 0.5) * slot;
    let y = floor;
    const parts = SERIES.filter(([name]) => bar[name] > 0).map(([name]) => {
      // One exception among thousands of changes must still be visible.
      const height = Math.max(2, heightOf(bar[name]));
      y -= height;
      return markup`<rect class="${name}" x="${(middle - width / 2).toFixed(1)}" y="${y.toFixed(1)}" width="${width.toFixed(1)}" height="${height.toFixed(1)}"/>`;
    });
    const title = SERIES.map(([name, words]) => `${numberText(bar[name])} ${words}`).join(', ');
    const isLabelled = i % Math.ceil(length / 6) === 0 && middle < WIDTH - 55;
    const label =
      isLabelled && markup`<text x="${middle.toFixed(1)}" y="${HEIGHT - 6}" text-anchor="middle">${labelOf(i)}</text>`;
    return markup`<g><title>${labelOf(i)}: ${title}</title>${parts}</g>${label}`;
  });
  const legend = SERIES.map(([name, words]) => markup` <span><i class=${name}></i>${words}</span>`);
  return markup`<figure><figcaption><b>Changes per ${unit}</b>${legend}</figcaption>
    <div class="wide"><svg viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="Bar chart of the changes per ${unit}">${grid}${drawn}</svg></div></figure>`;
}
