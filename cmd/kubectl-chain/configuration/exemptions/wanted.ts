/** The entries that the arguments of `propose exemption` ask for, checked against the cluster. */
import { changeTitle } from '../../../../src/codec/change-title.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { accountOf, isDeployer, shortUser } from '../../../../src/governance/accounts.ts';
import { usersIn } from '../../../../src/governance/exemptions.ts';
import { partsOf } from '../../../../src/governance/match.ts';
import { matchesGlob } from '../../../../src/governance/pattern.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import type { Policy, Selector } from '../../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Session } from '../../core/chain/session.ts';
import { inventoryOf } from '../../core/cluster/inventory.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { checkNames } from '../policies/served-resources.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';
import { boundTo } from '../../../../src/review/controllers/writer.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import { Rbac } from '../../../../src/review/cluster/rbac.ts';
import { isCopied } from '../../../../src/review/coverage/powers.ts';
import { distinct, isOutsideNamespaces, merged, overlaps } from '../../../../src/review/coverage/selectors.ts';
import { allowancesOf, deployerError, type Flags } from './arguments.ts';
import { allowedBy, copiesFor, exemptionOf, unknownControllerError, type Wish, withPlacing } from './exemption.ts';
import { covering, isLiteral } from '../../../../src/review/controllers/narrowest.ts';
import { surveyOf, type Site } from '../../../../src/review/cluster/survey.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { controllerRemedy } from '../../../../src/client/problems/gate.ts';
import { say } from '../../../../src/text/sentence.ts';

export interface Request extends Flags {
  readonly session: Session;
  readonly kube: KubeApi;
  /** The writes of the named records and proposals. */
  readonly refused: readonly ChangeAttributes[];
  readonly allow: readonly string[] | undefined;
  /** Those that the command may change. */
  readonly policies: readonly Policy[];
}

/** Each user with each namespace: those of the flags, else those of the refusals, else that of the kube context. */
export function targetsOf({ session, users, namespaces, refused }: Request): readonly {
  readonly user: string;
  readonly namespace: string;
  readonly writes: readonly ChangeAttributes[];
}[] {
  return (users.length > 0 ? users : distinct(refused.map(({ user }) => user))).flatMap((user) => {
    const own = refused.filter((write) => users.length > 0 || write.user === user);
    const usual = own.length > 0 ? distinct(own.map(({ namespace }) => namespace)) : [session.context.namespace];
    return (namespaces.length > 0 ? namespaces : usual).map((namespace) => ({
      user,
      namespace,
      writes: own
        .filter((write) => namespaces.length > 0 || write.namespace === namespace)
        .map((write) => ({ ...write, user, namespace })),
    }));
  });
}

/** Throws CLI_USAGE. */
export async function wantedEntries(request: Request): Promise<readonly Selector[]> {
  const { users, refused, entries } = request;
  const targets = targetsOf(request);
  const odd =
    targets.find(({ user }) => user.includes('*'))?.user ??
    refused.filter((write) => entries.length === 0 && !isLiteral(write)).map(changeTitle)[0];
  if (odd !== undefined)
    throw usageError(`${odd} would be read as a pattern: name the exact user, and its writes with --resource`);
  const person = users.length > 0 ? undefined : targets.find(({ user }) => !accountOf(user))?.user;
  if (person !== undefined)
    throw usageError(
      `the refused user ${person} is not a ServiceAccount, and exemptions are only for controllers: if it is a controller, add --actor ${person}`,
    );
  if (request.namespaces.length > 0 && entries.length === 0 && refused.some(({ namespace }) => namespace === ''))
    throw usageError('the refused object has no namespace: leave out -n');
  await Promise.all([checkServed(request), warnOfNamespaces(request)]);
  const allowances = allowancesOf(
    request.allow,
    targets.map(({ user }) => user),
  );
  const wanted: Selector[] = [];
  for (const { user, namespace, writes } of targets) {
    const inForce = request.policies
      .filter(({ spec }) => spec.match.some((entry) => overlaps(entry, { namespaces: [namespace] })))
      .flatMap(({ spec }) => spec.exclude);
    const allowed = [...allowances(user), ...allowedBy(copiesFor(inForce, user, namespace))];
    const wish = { user, allowed, writes, profile: request.profile, inForce };
    if (entries.length === 0) wanted.push(...(await derived(request, wish, namespace)));
    for (const entry of entries.map(withPlacing))
      wanted.push(boundTo(entry, wish, (await isNamespaced(request.kube, entry)) ? namespace : ''));
  }
  warnOfImpersonation(request, wanted);
  for (const user of usersIn(
    wanted.filter(({ resources }) => resources?.some((one) => one.resource === 'pods/binding')),
  ))
    tell(
      request.session.terminal,
      say`note: a scheduler also binds volumes and preempts Pods, and it must work while the node is down. ${controllerRemedy({ user, needs: 'scheduler' })}`,
    );
  return [...distinct(wanted.filter(isCopied)), ...merged(wanted.filter((entry) => !isCopied(entry)))];
}

function warnOfImpersonation({ session, refused }: Request, wanted: readonly Selector[]): void {
  const needingToken = usersIn(wanted.filter(({ credentials }) => credentials !== undefined));
  for (const user of needingToken.filter((one) => refused.some((write) => write.user === one && !write.credential)))
    warn(
      session.terminal,
      `the refused request was not made with a token of ${shortUser(user)}, so somebody may have impersonated that account. If its controller does that on purpose, add --allow impersonation`,
    );
}

async function isNamespaced(kube: KubeApi, entry: Selector): Promise<boolean> {
  const { group = '', resource = '' } = entry.resources?.[0] ?? {};
  const served = group.includes('.')
    ? await kube.servedResource(group, partsOf(resource)[0]).catch(orUndefined)
    : undefined;
  return served?.isNamespaced ?? !isOutsideNamespaces(entry);
}

async function derived(request: Request, wish: Wish, namespace: string): Promise<readonly Selector[]> {
  const { user, writes = [] } = wish;
  if (wish.profile === undefined && isDeployer(user)) throw deployerError(user);
  // Without a namespace, other entries would hold in all of them.
  if (namespace === '') return covering([], writes).map((entry) => boundTo(entry, wish, ''));
  const site = await siteOf(request, namespace);
  const { entries, note } = exemptionOf(site, wish);
  if (entries.length === 0) throw unknownControllerError(site, user, [namespace]);
  tell(request.session.terminal, `note: ${note}`);
  return entries;
}

async function siteOf({ session, kube }: Request, namespace: string): Promise<Site> {
  const empty = { namespace, objects: [], forbidden: [], errors: [] };
  try {
    const inventory = namespace.includes('*') ? empty : await inventoryOf(kube, namespace);
    return { ...(await surveyOf(kube, [namespace])), inventory };
  } catch (error) {
    if (!isChainError(error)) throw error;
    tell(session.terminal, `note: cannot list the objects of ${namespace}: ${error.message}`);
    return { rbac: new Rbac({}, ['roles']), clusterScoped: new Set(), inventory: empty };
  }
}

async function checkServed({ session, entries }: Request): Promise<void> {
  if (entries.length === 0) return;
  const spec = parsePolicySpec({ clusters: ['*'], match: entries, require: { approvals: 1 } }, APP_VERSION_NEWEST);
  const { problemsOf, unchecked } = await checkNames(session, [spec]);
  for (const note of unchecked) tell(session.terminal, `note: ${note}`);
  const [problem] = problemsOf(spec);
  if (problem !== undefined) throw usageError(`--resource: ${problem.reason}`);
}

async function warnOfNamespaces({ session, kube, namespaces }: Request): Promise<void> {
  if (namespaces.length === 0) return;
  const list = await kube.get('/api/v1/namespaces').catch(orUndefined);
  if (list === undefined) return;
  const known = (list['items'] as readonly JsonObject[]).map(nameOf);
  for (const namespace of namespaces)
    if (!known.some((name) => matchesGlob(namespace, name)))
      warn(session.terminal, `the namespace ${namespace} does not exist${didYouMean(namespace, known)}`);
}
