/** A larger claim template applies only to new claims. So the recreation of a StatefulSet also patches the claims that it has already. */
import { at, jsonEqual, listAt, textAt } from '../../../../src/change/json.ts';
import { quantityThousandths } from '../../../../src/codec/quantity.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { failedWith, ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import type { PredictedRequest } from './canonical.ts';
import { isTerminating } from './deletion.ts';
import { writeRequest, type ApplyContext, type ObjectWithLive } from './predict-request.ts';

const CLAIMS: ServedResource = {
  group: '',
  version: 'v1',
  resource: 'persistentvolumeclaims',
  kind: 'PersistentVolumeClaim',
  isNamespaced: true,
};

interface Growth {
  readonly requests: readonly PredictedRequest[];
  /** A sentence for each claim that cannot grow. */
  readonly obstacles: readonly string[];
}

export const isStatefulSet = ({ resource }: ObjectWithLive): boolean =>
  resource.group === 'apps' && resource.resource === 'statefulsets';

/** A file may give the size as a number of bytes. */
function sizeOf(claim: Json): string {
  const size = at(claim, 'spec', 'resources', 'requests', 'storage');
  return typeof size === 'number' ? String(size) : textAt(size);
}

const isSmaller = (claim: Json, than: Json): boolean => {
  const [size = 0n, other = 0n] = [claim, than].map((one) => quantityThousandths(sizeOf(one)));
  return size < other;
};

const templatesOf = (set: JsonObject | null) => listAt(set, 'spec', 'volumeClaimTemplates') as readonly JsonObject[];

const grownTemplates = ({ old, object }: ObjectWithLive): readonly JsonObject[] =>
  templatesOf(object).filter((wanted) =>
    templatesOf(old).some((live) => nameOf(live) === nameOf(wanted) && isSmaller(live, wanted)),
  );

/** With another selector, the new StatefulSet would not adopt the Pods. */
export const growsInPlace = (one: ObjectWithLive): boolean =>
  isStatefulSet(one) &&
  grownTemplates(one).length > 0 &&
  jsonEqual(at(one.old, 'spec', 'selector') ?? null, at(one.object, 'spec', 'selector') ?? null);

/** Includes the claims of Pods that were scaled away, because a later Pod gets them again. Leaves out those in `source`. Throws CLI_KUBECTL, CLI_OBJECT. */
export async function claimGrowth(
  context: ApplyContext,
  set: ObjectWithLive,
  source: readonly ObjectWithLive[],
): Promise<Growth> {
  const [requests, obstacles]: [PredictedRequest[], string[]] = [[], []];
  if (!isStatefulSet(set) || grownTemplates(set).length === 0) return { requests, obstacles };
  const claims = await ifPermitted(context.kube.list(CLAIMS, set.namespace));
  if (claims === undefined)
    return { requests, obstacles: ['its claims keep their size, because you may not list them'] };
  const written = new Set(source.map(({ old }) => textAt(old, 'metadata', 'uid')));
  for (const template of grownTemplates(set))
    for (const [name, claim] of claims) {
      const isOwn = /^(.*)-\d+$/.exec(name)?.[1] === `${nameOf(template)}-${nameOf(set.object)}`;
      const isLeft = isTerminating(claim) || written.has(textAt(claim, 'metadata', 'uid'));
      if (!isOwn || isLeft || !isSmaller(claim, template)) continue;
      try {
        requests.push(await growthRequest(context, set.namespace, claim, sizeOf(template)));
      } catch (error) {
        if (!isChainError(error, 'CLI_KUBECTL') || !failedWith(error, 'Forbidden', 'invalid')) throw error;
        obstacles.push(
          `the claim ${name} keeps its size of ${sizeOf(claim)}, because ${whyRefused(error.payload.reason)}`,
        );
      }
    }
  return { requests, obstacles };
}

function whyRefused(reason: string): string {
  if (reason.includes('must support resize')) return 'its StorageClass does not allow volume expansion';
  if (reason.includes('for bound claims')) return 'it is not bound to a volume yet';
  return `the API server refuses to grow it (${reason.replace(/\s+/g, ' ')})`;
}

/** A patch, because `kubectl apply` would take over the claim, and drop what an earlier `kubectl apply` has set. */
async function growthRequest(
  { kube, user }: ApplyContext,
  namespace: string,
  old: JsonObject,
  storage: string,
): Promise<PredictedRequest> {
  const object = { apiVersion: 'v1', kind: CLAIMS.kind, metadata: { name: nameOf(old), namespace } };
  const command = ['patch', `--patch=${JSON.stringify({ spec: { resources: { requests: { storage } } } })}`];
  const shown = ['--dry-run=server', '--output=json', '--show-managed-fields', '--filename=-'];
  const answer = await kube.run([...command, ...shown], JSON.stringify(object));
  const grown = JSON.parse(Buffer.from(answer).toString()) as JsonObject;
  const request = writeRequest(user, { resource: CLAIMS, namespace, old }, grown);
  return { ...request, manifest: { command, object }, growsTo: storage, precedesHelm: true };
}
