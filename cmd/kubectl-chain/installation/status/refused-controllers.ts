import * as z from 'zod';
import { listAt, textAt } from '../../../../src/change/json.ts';
import type { NodeAnswer } from '../../../../src/client/reader.ts';
import { controllerRemedy, refusedText } from '../../../../src/governance/controllers/refused.ts';
import { LABEL_PATTERN } from '../../../../src/schema/scalars.ts';
import { CONTROL_PLANE_ROLES } from '../../../../src/types/chain.ts';

const schema = z.object({
  user: z.string(),
  refusals: z.int(),
  namespaces: z.array(z.string().regex(LABEL_PATTERN)),
  needs: z.enum([...CONTROL_PLANE_ROLES, 'exemption', 'impersonated']),
});

/** One line for each controller that nodes say they keep refusing. A node states only facts: the command is made here. */
export function refusedControllerWarnings(answers: readonly Pick<NodeAnswer, 'status'>[]): readonly string[] {
  const served = answers.filter(({ status }) => LABEL_PATTERN.test(textAt(status, 'cluster', 'name')));
  const byCluster = Map.groupBy(served, ({ status }) => textAt(status, 'cluster', 'name'));
  return [...byCluster].flatMap(([cluster, nodes]) => {
    const reported = nodes
      .flatMap(({ status }) => listAt(status, 'cluster', 'refusedControllers'))
      .flatMap((one) => schema.safeParse(one).data ?? []);
    const flag = byCluster.size > 1 ? ` --cluster-name ${cluster}` : '';
    // Each webhook of a cluster sees the same requests.
    const byUser = new Map(reported.map((one) => [one.user, one]));
    return [...byUser.values()].map((one) => `${refusedText(one)}. ${controllerRemedy(one)}${flag}`);
  });
}
