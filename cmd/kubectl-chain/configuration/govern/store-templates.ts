/** Whether the policy of a namespace gets `templates: enforce`. */
import { at, followsTemplate, keepsPrograms, mapAt, ownersOf, textAt } from '../../../../src/change/index.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Inventory } from '../../../../src/review/cluster/survey.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';

export type TemplateMode = 'enforce' | 'observe';

interface Situation {
  readonly flag: TemplateMode | undefined;
  readonly isInStore: boolean;
  /** A repetition keeps what the committee has chosen. */
  readonly isNew: boolean;
  /** False for a gate that covers only some namespaces. */
  readonly governsMutators: boolean;
  readonly inventory: Inventory | undefined;
}

/** A new policy for a cluster in the store enforces templates, unless a Pod that runs today could not be replaced then. */
export function withTemplates(
  name: string,
  spec: PolicySpec,
  situation: Situation,
): { readonly spec: PolicySpec; readonly lines: readonly string[] } {
  const { flag, isInStore, isNew } = situation;
  const refused = isInStore && spec.mutations === undefined ? refusedPod(situation) : undefined;
  const mode = flag ?? (isInStore && isNew && refused === undefined ? 'enforce' : spec.templates);
  const warning = when(
    refused !== undefined,
    `warning: Pod ${refused} in ${name} does not follow a template. With enforced templates the store refuses such a Pod; list what a mutator changes in the policy's \`mutations\``,
  );
  if (mode === 'enforce') {
    const effect = isInStore
      ? `The store refuses a Pod in ${name} that does not come from an approved or adopted template.`
      : 'note: only the store enforces templates; with etcd, observers report a Pod that differs';
    const limit = "A Pod that a mutator selects may still get any sidecar; the policy's `mutations` can limit that.";
    const lines = [effect, ...when(isInStore && spec.mutations === undefined, limit), ...warning];
    return { spec: { ...spec, templates: 'enforce' }, lines };
  }
  const { templates: _templates, mutations: _mutations, ...observed } = spec;
  const offer = `In the store, one organisation can write a Pod with any content in ${name}, which observers report; use --templates enforce to refuse such Pods.`;
  return { spec: observed, lines: [...warning, ...when(isInStore, offer)] };
}

function refusedPod({ inventory, governsMutators }: Situation): string | undefined {
  const objects = inventory?.objects.map(({ object }) => object) ?? [];
  const workloads = objects.filter((object) => /^(apps\/|batch\/)?v1$/.test(textAt(object, 'apiVersion')));
  const byUid = new Map(workloads.map((object) => [textAt(object, 'metadata', 'uid'), object]));
  const fits = governsMutators ? keepsPrograms : followsTemplate;
  const pod = workloads.find((object) => {
    const [controller] = object['kind'] === 'Pod' ? ownersOf({ object, oldObject: null }) : [];
    const owner = controller && byUid.get(controller.uid);
    return (
      controller?.kind === 'Node' ||
      (owner !== undefined && !versionsOf(owner, workloads).some((version) => fits(object, version)))
    );
  });
  return pod && textAt(pod, 'metadata', 'name');
}

/** A StatefulSet or DaemonSet can have Pods of its earlier templates. */
function versionsOf(owner: JsonObject, objects: readonly JsonObject[]): readonly JsonObject[] {
  const earlier = objects
    .filter(({ kind }) => kind === 'ControllerRevision')
    .filter((object) => ownersOf({ object, oldObject: null })[0]?.uid === textAt(owner, 'metadata', 'uid'))
    .map(({ data }) => mapAt(owner, ['spec', 'template'], () => at(data, 'spec', 'template') ?? {}));
  return [owner, ...earlier];
}
