import { toPropose } from '../../client/problems/problem.ts';
import { joined, say, type Text } from '../../text/sentence.ts';
import { anyOf } from '../../codec/english.ts';
import { HELM_RELEASE } from '../../governance/rights.ts';
import { accountOf, isDeployer } from '../../governance/accounts.ts';
import type { Trait } from '../../types/change.ts';
import { when } from '../configuration/change-review.ts';
import { EFFECTS } from './acts.ts';
import { coveredNamespaces, holesIn, type Hole } from './holes.ts';
import { ANY, enforcer, requestOf, type Probe, type Rules } from './requests.ts';
import { shellWord } from '../../errors/shell-word.ts';

export interface HoleLines {
  /** What needs no votes, and the remedy. */
  readonly warnings: readonly Text[];
  /** What exempt controllers may do, and what no policy prevents. */
  readonly notes: readonly string[];
}

export const BEYOND_POLICIES =
  'image tags can move; whoever controls Nodes can stop Pods or enter them; Leases and Events need no votes; whoever can act as an exempt controller can use its exemption';

const EVICTION: Probe = { operation: 'CREATE', group: '', resource: 'pods/eviction' };
/** A line about one exclusion names its effects only, if it has more acts than this. */
const TITLES_MAX = 6;

/** What one person can still do to the covered workloads. Namespaces with the same holes share their lines. */
export function holeLines(rules: Rules, namespaces = coveredNamespaces(rules)): HoleLines {
  if (namespaces.length === 0) return { warnings: [], notes: [] };
  const found = namespaces.map((namespace) => ({ namespace, holes: holesIn(rules, namespace) }));
  const lines = [...Map.groupBy(found, ({ holes }) => JSON.stringify(holes)).values()].map((same) =>
    linesOf(
      same.map(({ namespace }) => namespace),
      same[0]?.holes ?? [],
    ),
  );
  const evicted = namespaces.filter((name) => isEvictionFree(rules, name, 'drain'));
  const evicting = evicted.some((name) => isEvictionFree(rules, name)) ? 'one person' : 'whoever may drain Nodes';
  return {
    warnings: lines.flatMap(({ warnings }) => warnings),
    notes: [
      ...lines.flatMap(({ notes }) => notes),
      ...when(
        evicted.length > 0,
        `${placeOf(evicted)}, ${evicting} can evict pods, as often as their PodDisruptionBudgets allow`,
      ),
      ...when(
        rules.cluster.namespaces !== undefined,
        'the gate does not see cluster-scoped objects, so one administrator can delete a namespace, or add a mutating webhook or policy that rewrites its pods',
      ),
      `under any policy, ${BEYOND_POLICIES}`,
    ],
  };
}

export const isEvictionFree = (rules: Rules, namespace: string, trait: Trait = 'replaced-pod'): boolean =>
  enforcer(rules, requestOf(rules, namespace, { ...EVICTION, trait })) === undefined;

/** A deployer writes what one person gives it. */
const isProgram = (actor: string): boolean => accountOf(actor) !== undefined && !isDeployer(actor);

const placeOf = (namespaces: readonly string[]): string =>
  `in ${namespaces.includes(ANY) ? 'any namespace' : namespaces.join(', ')}`;

function linesOf(namespaces: readonly string[], holes: readonly Hole[]): HoleLines {
  const place = placeOf(namespaces);
  const isOpen = ({ actor, limit }: Hole): boolean => actor + limit === '';
  const open = byEffect(holes.filter(isOpen));
  const limited = holes.filter((hole) => !isOpen(hole));
  const ofPeople = limited.filter(({ actor }) => !isProgram(actor));
  const named = namespaces.some((name) => name.includes(ANY)) ? 'NAMESPACE...' : namespaces.map(shellWord).join(' ');
  const isConditional = (hole: Hole): boolean => hole.isConditional;
  const remedies = [
    ...when(ofPeople.some(isConditional), 'remove `when`'),
    ...when(!ofPeople.every(isConditional), 'narrow the exclusions'),
    ...when(
      ofPeople.some(({ hasHelmName }) => hasHelmName),
      `give Helm's exclusion secretTypes: [${HELM_RELEASE}]`,
    ),
    ...when(open.length > 0, say`widen the policy, or run: ${toPropose(`govern ${named}`)}`),
  ];
  return {
    warnings: [
      ...open.map(([effect, titles]) => `${place}, one person can still ${effect}: ${titles.join(', ')}`),
      ...limitedLines(ofPeople).map((line) => `${place}, ${line}`),
      ...when(remedies.length > 0, say`to require votes for these, ${joined(remedies, '; ')}`),
    ],
    notes: limitedLines(limited.filter(({ actor }) => isProgram(actor))).map((line) => `${place}, ${line}`),
  };
}

/** One line for each actor and set of acts, with all limits under which they are free. */
function limitedLines(holes: readonly Hole[]): readonly string[] {
  const parts = [...Map.groupBy(holes, ({ actor }) => actor)].flatMap(([actor, own]) => {
    const who = actor === '' ? 'one person' : `whoever can act as ${actor}`;
    return [...Map.groupBy(own, ({ limit }) => limit)].map(([limit, same]) => {
      const effects = byEffect(same).map(([effect, titles]) =>
        same.length > TITLES_MAX ? effect : `${effect} (${titles.join(', ')})`,
      );
      return { sentence: `${who} can still ${effects.join(', ')}`, limit };
    });
  });
  return [...Map.groupBy(parts, ({ sentence }) => sentence)].map(([sentence, same]) =>
    same.some(({ limit }) => limit === '') ? sentence : `${sentence}, ${anyOf(same.map(({ limit }) => limit))}`,
  );
}

function byEffect(holes: readonly Hole[]): readonly (readonly [effect: string, titles: readonly string[]])[] {
  return Object.entries(EFFECTS).flatMap(([key, text]) => {
    const titles = new Set(holes.filter(({ effect }) => effect === key).map(({ title }) => title));
    return titles.size === 0 ? [] : [[text, [...titles]] as const];
  });
}
