/** A signer cannot call a mutator again, so it asks whether the committee has allowed the difference. */
import {
  at,
  containersOf,
  isGovernedMutator,
  keepsPrograms,
  listAt,
  MUTATOR_GROUP,
  MUTATOR_RESOURCES,
  mutatorObject,
  mutatorsOf,
  selectsCreation,
  textAt,
} from '../../../change/index.ts';
import { nativeBackend } from '../../../crypto/index.ts';
import { matchesAnyGlob, pathFits } from '../../../governance/pattern.ts';
import type { Mutations } from '../../../governance/policy.ts';
import type { ClusterId } from '../../../types/brand.ts';
import type { JsonObject } from '../../../types/json.ts';
import type { Governance } from '../governance.ts';
import { placeOf, type ObjectWrite } from '../object-write.ts';
import { contentOf, differingPaths, fieldsAt, type Draft } from './content.ts';
import type { RecentObjects } from './recent-objects.ts';

export interface TemplateContext {
  readonly cluster: ClusterId;
  readonly governance: Governance;
  readonly recent: RecentObjects;
}

/** The paths, and the images, by which the created object differs from the expected one without a vote. */
export function unvotedDifferences(
  context: TemplateContext,
  write: ObjectWrite,
  expected: Draft,
  mutations: Mutations | undefined,
): readonly string[] {
  const made = write.after ?? {};
  const paths = differingPaths(expected, made);
  if (paths.length === 0) return paths;
  const asked = { ...contentOf(expected), kind: write.resource.kind };
  if (mutations === undefined) return isLikeInjection(made, asked) && hasMutator(context, write, asked) ? [] : paths;
  const isAsked = ({ name, image }: JsonObject): boolean =>
    containersOf(asked).some((one) => one['name'] === name && one['image'] === image);
  const containers = [...containersOf(made), ...listAt(made, 'spec', 'ephemeralContainers')];
  const images = containers.filter((one) => !isAsked(fieldsAt(one))).map((one) => textAt(one, 'image'));
  return [
    ...images.filter((image) => !matchesAnyGlob(mutations.images ?? [], image)).map((image) => `image ${image}`),
    ...paths.filter((path) => !mutations.paths.some((pattern) => pathFits(pattern, path))),
  ];
}

/** Controllers compare their ReplicaSets and ControllerRevisions with the template, so no working mutator changes more than their metadata. */
function isLikeInjection(made: JsonObject, asked: JsonObject): boolean {
  if (made['kind'] === 'ReplicaSet' || made['kind'] === 'ControllerRevision')
    return differingPaths(asked, { ...made, metadata: asked['metadata'] }).length === 0;
  return at(made, 'spec', 'ephemeralContainers') === undefined && keepsPrograms(made, asked);
}

/** A governed mutator is in the store only by a vote, or from before its policy. */
function hasMutator({ cluster, governance, recent }: TemplateContext, write: ObjectWrite, asked: JsonObject): boolean {
  const governed = MUTATOR_RESOURCES.flatMap((resource) =>
    Array.from(recent.all(resource, ''), (object) => mutatorObject(resource, object, nativeBackend.sha256)),
  ).filter(
    (object) =>
      governance.governs({ group: MUTATOR_GROUP, resource: object.resource, namespace: '', name: object.name }) &&
      isGovernedMutator({ cluster, policies: governance.policies }, object),
  );
  const requested = { ...placeOf(write.resource, write.key), labels: [fieldsAt(asked, 'metadata', 'labels')] };
  return recent.named('namespaces', '', write.key.namespace).some((namespace) => {
    const creation = { ...requested, namespaceLabels: fieldsAt(namespace, 'metadata', 'labels') };
    return mutatorsOf(governed).some((mutator) => selectsCreation(mutator, creation));
  });
}
