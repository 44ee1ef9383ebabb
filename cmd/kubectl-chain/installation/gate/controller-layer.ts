import { problemLine, toInstall, toPropose, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { joined, say } from '../../../../src/text/sentence.ts';
import { someOf } from '../../../../src/codec/english.ts';
import { shortUser } from '../../../../src/governance/accounts.ts';
import { freesReports } from '../../../../src/governance/free-writes.ts';
import { isEnforcedIn, matchesWholeNamespaces } from '../../../../src/governance/match.ts';
import type { Selector } from '../../../../src/governance/policy.ts';
import { isClosed, requiredScope } from '../../../../src/governance/zone.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { exemptUsersIn } from '../../../../src/review/coverage/deployers.ts';
import type { NamedSpec } from '../../../../src/review/coverage/requests.ts';
import { merged, writesText } from '../../../../src/review/coverage/selectors.ts';
import { candidatesIn } from '../../../../src/review/controllers/candidates.ts';
import { grantedRights, singleEntries } from '../../../../src/review/controllers/copy-rbac.ts';
import { copiesFor } from '../../configuration/exemptions/exemption.ts';
import type { Survey } from '../../../../src/review/cluster/survey.ts';
import { installedZone } from '../../core/installed-gate/planned-zone.ts';
import { predatesAddOns } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { uncovered } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import type { Facts } from '../../../../src/review/who-can/facts.ts';
import type { Layer } from './layer.ts';

/** A policy that governs this namespace as a whole. */
interface Governed extends NamedSpec {
  readonly namespace: string;
}

/** Whether the controllers of the governed namespaces can do their work. No layer without such a namespace. */
export function controllerLayers(facts: Facts): readonly Layer[] {
  const { rules } = facts;
  const governed = rules.policies
    .filter(({ spec }) => isEnforcedIn(spec, rules.cluster.name))
    .flatMap((policy) =>
      policy.spec.match
        .filter(matchesWholeNamespaces)
        .flatMap(({ namespaces = [] }) => namespaces.map((namespace): Governed => ({ ...policy, namespace }))),
    );
  if (governed.length === 0) return [];
  const problems = [
    ...governed.flatMap((one) => [...olderRules(one), ...outgrown(facts, one)]),
    ...closedReports(facts, governed),
  ];
  const notes = governed.flatMap((one) => unexempt(facts, one));
  const layer = {
    layer: 'controllers',
    required: false,
    notCovered: 'permissions that come from a group, or from an authorizer other than RBAC',
    problems,
    notes,
  };
  const found = joined([...problems.map(problemLine), ...notes], ' | ');
  if (problems.length > 0)
    return [{ ...layer, state: 'missing', summary: 'some of their writes would be refused', found }];
  if (facts.rbac.unread.length > 0) return [{ ...layer, state: 'unknown', found: 'RBAC cannot be read' }];
  const summary = 'their exemptions cover their RBAC';
  return [{ ...layer, state: 'ok', summary, found: joined([summary, ...notes], ' | ') }];
}

const olderRules = ({ name, spec, namespace }: Governed): readonly Problem[] =>
  when(
    name === namespace && predatesAddOns(spec),
    warning(
      'old-policy',
      `policy ${name} requires votes for status updates, so some Pods never start, and anybody who impersonates an exempt user gets that user's exemptions`,
      say`Replace it with the standard policy, and give --exempt for each controller: ${toPropose(`govern ${name} --replace`)}`,
    ),
  );

function outgrown(survey: Survey, { spec, namespace }: Governed): readonly Problem[] {
  const isFree = ({ resources = [] }: Selector): boolean =>
    resources.every(({ resource }) => resource.endsWith('/status')) && freesReports(spec, [namespace]);
  return exemptUsersIn(spec.exclude).flatMap((user) => {
    const copies = copiesFor(spec.exclude, user, namespace);
    const voted = copies.map(
      ({ users: _users, namespaces: _namespaces, credentials: _credentials, ...entry }) => entry,
    );
    const gained = uncovered(singleEntries(survey, user, namespace, grantedRights(copies)), voted).filter(
      (entry) => !isFree(entry),
    );
    const flag = `--${shortUser(user) === user ? 'actor' : 'serviceaccount'} ${shortUser(user)}`;
    return when(
      gained.length > 0,
      warning(
        'exemption-outgrown',
        `${shortUser(user)} has gained RBAC permissions since its exemption was approved, and these writes would be refused in ${namespace}: ${merged(gained).map(writesText).join('; ')}`,
        say`To exempt them: ${toPropose(`exemption ${flag} -n ${namespace}`)}`,
      ),
    );
  });
}

/** A note, because most controllers of a cluster have nothing to do in a given namespace. */
function unexempt(survey: Survey, { spec, namespace }: Governed): readonly string[] {
  const names = candidatesIn(survey, namespace)
    .filter(({ user, sort }) => sort === 'controller' && !exemptUsersIn(spec.exclude).includes(user))
    .map(({ user }) => shortUser(user));
  return when(
    names.length > 0,
    `RBAC lets ${someOf([...new Set(names)])} write in ${namespace}, where their writes need votes. See: kubectl chain propose govern ${namespace} --dry-run`,
  );
}

/** Only `install` narrows a zone. */
function closedReports({ gate, rules }: Facts, governed: readonly Governed[]): readonly Problem[] {
  const installed = installedZone(gate);
  const { zone } = requiredScope(rules.cluster, rules.policies);
  const report = {
    operation: 'UPDATE',
    group: '',
    resource: 'pods',
    subresource: 'status',
    name: '*',
    trait: 'status-report',
  } as const;
  const closed = governed
    .map(({ namespace }) => namespace)
    .filter(
      (namespace) =>
        installed && isClosed(installed, { ...report, namespace }) && !isClosed(zone, { ...report, namespace }),
    );
  return when(
    closed.length > 0,
    warning(
      'gate-outdated',
      say`the installed gate refuses status updates in ${someOf([...new Set(closed)])} while the chain is down: ${toInstall('run')}`,
    ),
  );
}
