/** The colour of a report, from a diary of what was done. It imports nothing of the product. */
import type { Act } from './acts.ts';

export type Level = 'green' | 'amber' | 'red';

/** Neither a namespace nor a team: everything. */
export interface Scope {
  readonly namespace?: string;
  readonly team?: string;
}

/** A namespace, and its owner at that time. Without a namespace: the whole cluster. */
interface Place {
  readonly namespace?: string;
  readonly team?: string | undefined;
}

/** How things stood after one act. */
interface Page {
  /** Changes without votes that nobody has accepted, and holes that are still open. */
  readonly unsettled: readonly Place[];
  /** Where changes can pass without votes, until the next act. */
  readonly holes: readonly Place[];
  /** Where something got around the gate during the act, or could have. */
  readonly passed: readonly Place[];
  readonly openBreakGlass: readonly Place[];
  readonly owners: ReadonlyMap<string, string>;
  readonly ungoverned: readonly string[];
}

const EVERYWHERE: Place = {};

const isIn = ({ namespace, team }: Scope, place: Place): boolean =>
  place.namespace === undefined ||
  ((namespace ?? place.namespace) === place.namespace && (team ?? place.team) === place.team);

export class Oracle {
  readonly owners = new Map(Object.entries({ pay: 'pay', shop: 'shop' }));
  /** The first one is from before any act. */
  readonly #diary: Page[] = [];
  readonly #nights: Place[] = [];
  readonly #warning = new Set<string>();
  #breakGlass: Place[] = [];
  #bypasses: Place[] = [];
  #hasUnnamedBypass = false;
  #lacksGate = false;
  #hasToolsPolicy = true;

  constructor() {
    this.note(undefined);
  }

  /** Call this after each act, with undefined if it was refused. */
  note(act: Act | undefined): void {
    const passed = act === undefined ? [] : this.#apply(act);
    const blind = this.#lacksGate || this.#hasUnnamedBypass ? [EVERYWHERE] : [];
    this.#diary.push({
      unsettled: [...this.#nights, ...this.#bypasses, ...blind],
      holes: [...blind, ...[...this.#warning].map((namespace) => this.#placeOf(namespace))],
      passed,
      openBreakGlass: [...this.#breakGlass],
      owners: new Map(this.owners),
      ungoverned: this.#hasToolsPolicy ? [] : ['tools'],
    });
  }

  /** Of the period that begins after `from` acts, and ends after `to` acts. */
  level(scope: Scope, from: number, to: number): Level {
    const [pages, last] = [this.#diary.slice(from, to + 1), this.#diary[to] as Page];
    const reaches = (places: readonly Place[]): boolean => places.some((place) => isIn(scope, place));
    const wasOurs = (namespace: string, before: readonly Page[]): boolean =>
      scope.namespace === namespace ||
      (scope.team !== undefined && before.some(({ owners }) => owners.get(namespace) === scope.team));
    if (reaches(last.unsettled)) return 'red';
    const isInDoubt =
      reaches(last.openBreakGlass) ||
      pages.some(({ holes }) => reaches(holes)) ||
      pages.slice(1).some(({ passed }) => reaches(passed)) ||
      pages.some(({ ungoverned }, i) => ungoverned.some((namespace) => wasOurs(namespace, pages.slice(0, i))));
    return isInDoubt ? 'amber' : 'green';
  }

  #placeOf(namespace: string): Place {
    return { namespace, team: this.owners.get(namespace) };
  }

  #apply({ kind, namespace, team }: Act): readonly Place[] {
    const place = kind.endsWith('namespaces') || kind.endsWith('everything') ? EVERYWHERE : this.#placeOf(namespace);
    if (kind === 'night' || kind === 'night outside of namespaces') this.#nights.push(place);
    if (kind === 'ratification') this.#nights.pop();
    if (kind === 'open break-glass' || kind === 'open break-glass for everything') this.#breakGlass.push(place);
    if (kind === 'closed break-glass' || kind === 'wait') this.#breakGlass = [];
    if (kind === 'bypass of an unnamed object') this.#hasUnnamedBypass = true;
    if (kind === 'accepted findings') [this.#bypasses, this.#hasUnnamedBypass] = [[], false];
    if (kind === 'removed gate' || kind === 'restored gate') this.#lacksGate = kind === 'removed gate';
    if (kind === 'warn mode') this.#warning.add(namespace);
    if (kind === 'handover' || kind === 'deleted policy') {
      this.#warning.delete('tools');
      this.#hasToolsPolicy = kind === 'handover';
      if (kind === 'handover') this.owners.set('tools', team);
      else this.owners.delete('tools');
    }
    if (kind === 'late gate for another namespace') return [{ namespace: 'another' }];
    if (kind !== 'bypass' && kind !== 'bypass outside of namespaces') return [];
    this.#bypasses.push(place);
    return [place];
  }
}
