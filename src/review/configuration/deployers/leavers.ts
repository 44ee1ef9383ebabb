/** What a removal does to the rights of the people who leave. */
import { ACCOUNT_PREFIX } from '../../../governance/accounts.ts';
import { shellWord } from '../../../errors/shell-word.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import type { UserBinding } from '../../../types/chain.ts';
import { policiesInForce } from '../../chain/policies-in-force.ts';
import { clusterRecords, userBindings } from '../../chain/state-documents.ts';
import { when, type Remarks } from '../change-review.ts';
import { onlyNamesDeployers } from '../../coverage/deployers.ts';
import { distinct } from '../../coverage/selectors.ts';
import { namedDeployers, removalCommand, type NamedDeployer } from './named.ts';
import type { ChainAccess } from '../../sources.ts';

/** The chain cannot tell whether this person has left. */
const isUnmappedPerson = ({ user, bindings, formerBindings }: NamedDeployer): boolean =>
  user?.startsWith(ACCOUNT_PREFIX) === false && bindings.length + formerBindings.length === 0;

const unmappedWarning = (one: NamedDeployer): string =>
  `${one.name} is not mapped to a member, and so stays a deployer of policy ${one.policy.name} even after leaving. Map the user with kubectl chain propose binding, or run ${removalCommand(one)}`;

interface Leaver {
  readonly org: string;
  /** Without it, the whole organisation leaves. */
  readonly member?: string;
}

const belongsTo = (binding: UserBinding, { org, member }: Leaver): boolean =>
  binding.org === org && binding.member !== null && binding.member === (member ?? binding.member);

export async function removalRemarks(sources: ChainAccess, leavers: readonly Leaver[]): Promise<Remarks> {
  const isOwn = (binding: UserBinding): boolean => leavers.some((leaver) => belongsTo(binding, leaver));
  const [policies, clusters, deployers] = await Promise.all([
    policiesInForce(sources),
    clusterRecords(sources.reader),
    namedDeployers(sources),
  ]);
  const bindings = await Promise.all(clusters.map(({ name }) => userBindings(sources.reader, name)));
  const own = bindings.flat().filter(isOwn);
  const leaving = deployers.filter((one) => [...one.bindings, ...one.formerBindings].some(isOwn));
  const exempt = own.flatMap(({ cluster, user }) => {
    const remedy = `kubectl chain propose exemption --remove --actor ${shellWord(user)}${clusters.length > 1 ? ` --cluster-name ${cluster}` : ''}`;
    const naming = policies
      .filter(({ spec }) => matchesAnyGlob(spec.clusters, cluster))
      .filter(({ spec }) =>
        spec.exclude.some((one) => !onlyNamesDeployers(one) && matchesAnyGlob(one.users ?? [], user)),
      )
      .map(({ name }) => `policy ${name}`);
    const isOperator = clusters.some((one) => one.name === cluster && one.operators?.some((op) => op.user === user));
    return [...naming, ...when(isOperator, `the record of cluster ${cluster}`)].map(
      (place) =>
        `${place} still exempts the user ${user}, who needs no votes for those writes. To end that, run ${remedy}`,
    );
  });
  // A member without a user may be one of these.
  const known = [...own, ...leaving.flatMap((one) => [...one.bindings, ...one.formerBindings])];
  const isEachKnown = leavers.every((leaver) => known.some((binding) => belongsTo(binding, leaver)));
  const unknown = isEachKnown ? [] : deployers.filter(isUnmappedPerson);
  return {
    warnings: distinct([...exempt, ...unknown.map(unmappedWarning)]),
    notes: distinct(
      leaving.map(
        ({ name, policy }) =>
          `the rights of ${name} as a deployer of policy ${policy.name} end: they can no longer roll back, correct drift or write Helm's release Secrets`,
      ),
    ),
  };
}
