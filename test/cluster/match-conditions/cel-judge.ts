/**
 * Has a real API server evaluate match conditions for any request, also for kinds that it does not serve. The requests are the content of a custom
 * resource. An admission policy binds each to the variables of a match condition, and returns the results as warnings.
 */
import { vi } from 'vitest';
import type { MatchCondition } from '../../../src/change/gate/condition-syntax.ts';
import type { DecodedAdmissionReview } from '../../../src/change/review.ts';
import type { Cluster } from '../../../tools/control-plane/cluster.ts';

/** Whether all conditions are true, for each review. Throws if one cannot be evaluated. */
export type Judge = (reviews: readonly DecodedAdmissionReview[]) => Promise<readonly boolean[]>;

const ADMISSION = '/apis/admissionregistration.k8s.io/v1';
/** A batch shares the cost limit that each request has for itself in a match condition. */
const BATCH_SIZE = 16;

export async function startJudge(
  cluster: Cluster,
  name: string,
  conditions: readonly MatchCondition[],
): Promise<Judge> {
  const group = `${name}.example.com`;
  const create = async (path: string, body: object): Promise<string> => {
    const { status, text, headers } = await cluster.request(path, { method: 'POST', body });
    if (status !== 201) throw new Error(text.slice(-1_000));
    return headers.warning ?? '';
  };
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  await create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `batches.${group}` },
    spec: {
      group,
      scope: 'Cluster',
      names: { plural: 'batches', kind: 'Batch' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
  const resourceRules = [{ apiGroups: [group], apiVersions: ['v1'], resources: ['batches'], operations: ['CREATE'] }];
  await create(`${ADMISSION}/validatingadmissionpolicies`, {
    metadata: { name },
    spec: { matchConstraints: { resourceRules }, validations: conditions.map(validationOf) },
  });
  await create(`${ADMISSION}/validatingadmissionpolicybindings`, {
    metadata: { name },
    spec: { policyName: name, validationActions: ['Warn'] },
  });

  const judgeBatch: Judge = async (reviews) => {
    const batch = { apiVersion: `${group}/v1`, kind: 'Batch', metadata: { name }, cases: reviews.map(variablesOf) };
    const warnings = await create(`/apis/${group}/v1/batches?dryRun=All`, batch);
    const results = Array.from(warnings.matchAll(/=([01]*)"/g), ([, bits = '']) => bits);
    if (results.length !== conditions.length) throw new Error(`a condition has no result: ${warnings}`);
    return reviews.map((_, i) => results.every((bits) => bits[i] === '1'));
  };
  await vi.waitFor(() => judgeBatch([]), { timeout: 60_000, interval: 200 });
  return async (reviews) => {
    const results: boolean[] = [];
    for (let at = 0; at < reviews.length; at += BATCH_SIZE)
      results.push(...(await judgeBatch(reviews.slice(at, at + BATCH_SIZE))));
    return results;
  };
}

function validationOf({ name, expression }: MatchCondition): object {
  // The sum of the lists gives the request its declared type.
  const bound = `[([request] + dyn([c.request]))[1]].all(request, [c.object].all(object, [c.oldObject].all(oldObject, ${expression})))`;
  return {
    expression: 'false',
    message: `${name} failed`,
    messageExpression: `'${name}=' + object.cases.map(c, ${bound} ? '1' : '0').join()`,
  };
}

/** As in k8s.io/api/admission/v1, which omits empty fields. */
function variablesOf(review: DecodedAdmissionReview): object {
  const { operation, group, resource, subresource, namespace, name, unnamed, user, groups, object, oldObject } = review;
  const request = {
    operation,
    resource: { group, resource },
    userInfo: { username: user, ...(groups.length > 0 && { groups }) },
    ...(subresource !== '' && { subResource: subresource }),
    ...(namespace !== '' && { namespace }),
    ...(!unnamed && { name }),
  };
  return { request, object, oldObject };
}
