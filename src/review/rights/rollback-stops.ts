import { rolloutUndoFields } from '../../change/index.ts';
import { changeTitle } from '../../codec/change-title.ts';
import { allOf, someOf } from '../../codec/english.ts';
import { matchedPolicies } from '../../governance/match.ts';
import type { Policy } from '../../governance/policy.ts';
import { goesBack } from '../../modules/admission/grants/rules.ts';
import { changesPath } from '../../modules/admission/results/leads-to.ts';
import type { AttestedChange, Operation } from '../../types/change.ts';
import type { HeldRights } from './held.ts';
import type { Statement } from './lines.ts';

const NAMED_MAX = 3;

type Change = Pick<AttestedChange, 'attributes' | 'commitment'>;

/** Where a rollback that the approval gives will stop, or one of its commands does not work, and what to do then. */
export function rollbackStops(rights: HeldRights, ungoverned: readonly Change[]): readonly Statement[] {
  const { changes, followUps, list, policies } = rights;
  const voted = new Set(
    [...changes, ...followUps].flatMap(({ change }) => matchedPolicies(policies, change.attributes)),
  );
  const others = policies.filter((policy) => !voted.has(policy));
  const promised = changes.filter(({ names }) => names.some(goesBack)).map(({ change }) => change);
  // No grant covers an ungoverned change, so its reverse needs the votes of any policy that matches it.
  const unlisted =
    list.release || promised.length > 0 ? ungoverned.filter(({ commitment }) => !commitment.passing) : [];
  const instead = list.helm === undefined ? 'Apply the old file' : 'Use helm rollback';
  const policiesOf = (change: Change) => policiesOfReverse(change, unlisted.includes(change) ? policies : others);
  const needsVote = (operation: Operation, deed: string): readonly Statement[] =>
    sentences(
      'rollback-needs-vote',
      [...promised, ...unlisted].filter(({ attributes }) => attributes.operation === operation),
      policiesOf,
      (objects, names) => `no rollback of ${objects}: ${deed} needs another vote under policy ${names}`,
    );
  return [
    ...needsVote('CREATE', 'the deletion'),
    ...needsVote('DELETE', 'the recreation'),
    ...sentences('irreversible', promised, irreversible, (objects, why) => `a rollback stops at ${objects}: ${why}`),
    ...sentences(
      'no-rollout-undo',
      promised,
      whyNoRolloutUndo,
      (objects, why) => `kubectl rollout undo will not roll back ${objects}: ${why}. ${instead}`,
    ),
  ];
}

/** One for each reason, with all objects that have it. */
function sentences(
  kind: string,
  changes: readonly Change[],
  reasonOf: (change: Change) => string | undefined,
  sentence: (objects: string, reason: string) => string,
): readonly Statement[] {
  return [...Map.groupBy(changes, reasonOf)].flatMap(([reason, some]) => {
    const titles = some.map(({ attributes }) => changeTitle({ ...attributes, operation: '' }).trimStart());
    return reason === undefined ? [] : { kind, text: sentence(someOf(titles, NAMED_MAX), reason) };
  });
}

/** The deletion of a CRD or a namespace falls under the policies of all that is in it, and a policy may govern only one operation. */
export function policiesOfReverse({ attributes }: Change, policies: readonly Policy[]): string | undefined {
  const operation = attributes.operation === 'CREATE' ? 'DELETE' : 'CREATE';
  // Only a creation has this trait, so an exclusion for it does not free the deletion.
  const { trait, ...plain } = attributes;
  const reverse = trait === 'empty-namespace' ? plain : attributes;
  const names = matchedPolicies(policies, { ...reverse, operation }).map(({ name }) => name);
  return names.length === 0 ? undefined : allOf(names);
}

function irreversible({ attributes, commitment }: Change): string | undefined {
  const { group, resource, paths } = attributes;
  if (commitment.restart) return 'each restart needs a vote. Keep the annotation restartedAt when you roll back';
  const isResized =
    group === '' && resource === 'persistentvolumeclaims' && paths.includes('/spec/resources/requests/storage');
  return isResized ? 'Kubernetes does not shrink a volume. Keep the new size when you roll back' : undefined;
}

function whyNoRolloutUndo({ attributes }: Change): string | undefined {
  if (attributes.operation !== 'UPDATE' || rolloutUndoFields(attributes).length === 0) return undefined;
  // The command would go to the template of an earlier release.
  return changesPath(attributes, '/spec/template') || attributes.pathsTruncated
    ? undefined
    : 'the Pod template does not change';
}
