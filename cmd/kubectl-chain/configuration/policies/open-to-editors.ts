import { toPropose } from '../../../../src/client/problems/problem.ts';
import { say, type Sentence } from '../../../../src/text/sentence.ts';
import { isEnforcedIn } from '../../../../src/governance/match.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import type { Rules } from '../../../../src/review/coverage/requests.ts';
import { opensEvictions, opensHelm } from '../../../../src/review/configuration/policies/namespace-policy.ts';

const REMEDY = say`Add \`users\` to the exclusion for Helm's Secrets, and replace the trait replaced-pod with drain: ${toPropose('policy -f FILE')}`;

/** What policies leave free for every editor, with the remedy. */
export function openToEditors({ cluster, policies }: Rules): readonly Sentence[] {
  return policies
    .filter(({ spec }) => isEnforcedIn(spec, cluster.name))
    .flatMap(({ name, spec: { exclude } }) => {
      const acts = [
        ...when(
          exclude.some(opensHelm),
          "rewrite Helm's release Secrets, which influence what an administrator's next Helm command does",
        ),
        ...when(exclude.some(opensEvictions), 'evict Pods, some of which may not come back'),
      ];
      return when(acts.length > 0, say`policy ${name} lets every editor ${acts.join(', and ')}. ${REMEDY}`);
    });
}
