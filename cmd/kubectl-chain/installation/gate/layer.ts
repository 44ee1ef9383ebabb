import { fault, plainLine, problemLine, SEE_STATUS, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { joined, plainText, type Text } from '../../../../src/text/sentence.ts';

/** One layer of the protection. `required`: it should exist in every cluster. The others make a bypass more difficult, or its detection more reliable. */
export interface Layer {
  readonly layer: string;
  readonly state: 'ok' | 'missing' | 'unknown';
  readonly required: boolean;
  /** Although it is optional, `check NAME` exits with 1 unless it is fine. */
  readonly failsIfNamed?: boolean;
  /** `found` in a few words, for a table. It may be absent if `found` is short. */
  readonly summary?: string;
  readonly found: Text;
  /** What this layer does not cover, even if it is installed. */
  readonly notCovered: string;
  /** They are shown whether the layer is required or not. */
  readonly problems?: readonly Problem[];
  readonly notes?: readonly Text[];
  /** What to run if its problems offer no command. By default, that shows the layer's details. */
  readonly next?: Text;
  /** It is missing until the observers have tested the gate. */
  readonly awaitsObservers?: boolean;
}

export const AWAITS_OBSERVERS = { awaitsObservers: true, next: SEE_STATUS };

export type LayerJson = ReturnType<typeof layerJson>;

export function layerJson({ layer, state, required, summary, found, notCovered, problems, notes }: Layer) {
  return {
    layer,
    state,
    required,
    summary: summary ?? plainText(found),
    found: plainText(found),
    notCovered,
    ...(problems && { warnings: problems.map(plainLine) }),
    ...(notes && { notes: notes.map(plainText) }),
  };
}

/** The fields of a layer that consists of these problems. */
export const withProblems = (problems: readonly Problem[]): Pick<Layer, 'state' | 'found' | 'problems'> => ({
  state: 'missing',
  found: joined(problems.map(problemLine), ' | '),
  problems,
});

/** What the user may not read is no failure: observers see it, and report it in the layers `canaries` and `findings`. */
export const isBroken = ({ state, required }: Layer): boolean => required && state === 'missing';

export const problemsOf = (one: Layer): readonly Problem[] =>
  one.problems?.length ? one.problems : when(isBroken(one), fault('layer-missing', one.found));
