/** The entries that the arguments of `propose exemption` ask for, checked against the cluster. */
import { textAt } from '../../../src/change/json.ts';
import { changeTitle } from '../../../src/codec/change-title.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { accountOf, isDeployer, shortUser } from '../../../src/governance/accounts.ts';
import { partsOf } from '../../../src/governance/match.ts';
import { matchesGlob } from '../../../src/governance/pattern.ts';
import { parsePolicySpec } from '../../../src/governance/policy-parse.ts';
import type { Selector } from '../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/index.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import type { Session } from '../chain/session.ts';
import { inventoryOf } from '../cluster/inventory.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { checkNames } from '../policies/served-resources.ts';
import { didYouMean } from '../terminal/nearest.ts';
import { printable } from '../terminal/printable.ts';
import { deployerError, usage, type Flags } from './arguments.ts';
import { boundTo, covering, isLiteral, profileEntries, profileOf } from './narrowest.ts';
import { isRelease, neededBy, unknownProgramError } from './programs.ts';
import { distinct, isOutsideNamespaces, merged } from './selectors.ts';
import { surveyOf, type Survey } from './survey.ts';

export interface Request extends Flags {
  readonly session: Session;
  readonly kube: KubeApi;
  /** The writes of the named records and proposals. */
  readonly refused: readonly ChangeAttributes[];
  /** The chain's rules are older than version 8. */
  readonly hasOldRules: boolean;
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
    throw usage(`${odd} would be read as a pattern: name the exact user, and its writes with --resource`);
  const person = users.length > 0 ? undefined : targets.find(({ user }) => !accountOf(user))?.user;
  if (person !== undefined)
    throw usage(
      `the refused user ${person} is not a ServiceAccount, and exemptions are for controllers: if it is one, add --actor ${person}`,
    );
  if (request.namespaces.length > 0 && entries.length === 0 && refused.some(({ namespace }) => namespace === ''))
    throw usage('the refused object has no namespace: leave out -n');
  await Promise.all([checkServed(request), warnOfNamespaces(request)]);
  const wanted: Selector[] = [];
  for (const { user, namespace, writes } of targets)
    if (entries.length === 0) wanted.push(...boundTo(await derived(request, user, namespace, writes), user, namespace));
    else
      for (const entry of entries)
        wanted.push(...boundTo([entry], user, (await isNamespaced(request.kube, entry)) ? namespace : ''));
  return merged(wanted);
}

async function isNamespaced(kube: KubeApi, entry: Selector): Promise<boolean> {
  const { group = '', resource = '' } = entry.resources?.[0] ?? {};
  const served = group.includes('.')
    ? await kube.servedResource(group, partsOf(resource)[0]).catch(orUndefined)
    : undefined;
  return served?.isNamespaced ?? !isOutsideNamespaces(entry);
}

async function derived(
  request: Request,
  user: string,
  namespace: string,
  writes: readonly ChangeAttributes[],
): Promise<readonly Selector[]> {
  if (request.profile === undefined && isDeployer(user)) throw deployerError(user);
  // Without a namespace, the entries of a profile would hold in all of them.
  if (namespace === '') return covering([], writes);
  const survey = await surveyFor(request, user, namespace);
  const supported = (entries: readonly Selector[]): readonly Selector[] =>
    request.hasOldRules ? entries.flatMap(forOldRules) : entries;
  if (writes.length === 0) {
    const needed = neededBy(survey, user, request.profile);
    if (needed.length === 0) throw unknownProgramError([survey], user);
    return supported(needed);
  }
  // Its other requests tell what the controller is. They get no entries of their own: somebody else may have sent them under its name.
  const seen = [...writes, ...survey.logged];
  const profile = request.profile ?? profileOf(survey, user, seen);
  if (profile === undefined && writes.some((write) => isRelease(write) && !write.generatedName))
    throw deployerError(user);
  const note =
    profile === undefined
      ? `${shortUser(user)} is not a known controller, so this covers only writes like the refused ones; if it needs more, give --profile or --resource`
      : `this covers all that ${shortUser(user)} needs by the profile ${profile.name}; for less, give --resource`;
  request.session.terminal.stderr(`note: ${printable(note)}\n`);
  return covering(profile === undefined ? [] : supported(profileEntries(survey, user, profile, seen)), writes);
}

/** These rules know neither owners nor types of Secrets. Of an operator's objects, only Pods and claims are worth an entry for all of their kind. */
function forOldRules({ owners, secretTypes: _secretTypes, ...entry }: Selector): readonly Selector[] {
  if (owners === undefined) return [entry];
  const resources = entry.resources?.filter(({ resource }) => /^(pods|persistentvolumeclaims)\b/.test(resource)) ?? [];
  return resources.length === 0 ? [] : [{ ...entry, resources }];
}

async function surveyFor({ session, kube }: Request, user: string, namespace: string): Promise<Survey> {
  const empty = { namespace, objects: [], forbidden: [], errors: [] };
  const inventory = namespace.includes('*')
    ? empty
    : await inventoryOf(kube, namespace).catch((error: unknown) => {
        if (!isChainError(error)) throw error;
        session.terminal.stderr(`note: cannot list the objects of ${namespace}: ${printable(error.message)}\n`);
        return empty;
      });
  return surveyOf(kube, inventory, session, [user]);
}

async function checkServed({ session, entries }: Request): Promise<void> {
  if (entries.length === 0) return;
  const spec = parsePolicySpec({ clusters: ['*'], match: entries, require: { approvals: 1 } }, APP_VERSION_NEWEST);
  const { problemsOf, unchecked } = await checkNames(session, [spec]);
  for (const note of unchecked) session.terminal.stderr(`note: ${printable(note)}\n`);
  const [problem] = problemsOf(spec);
  if (problem !== undefined) throw usage(`--resource: ${problem.reason}`);
}

async function warnOfNamespaces({ session, kube, namespaces }: Request): Promise<void> {
  if (namespaces.length === 0) return;
  const list = await kube.get('/api/v1/namespaces').catch(orUndefined);
  if (list === undefined) return;
  const known = (list['items'] as readonly JsonObject[]).map((item) => textAt(item, 'metadata', 'name'));
  for (const namespace of namespaces)
    if (!known.some((name) => matchesGlob(namespace, name)))
      session.terminal.stderr(`warning: the namespace ${namespace} does not exist${didYouMean(namespace, known)}\n`);
}

function orUndefined(error: unknown): undefined {
  if (!isChainError(error)) throw error;
  return undefined;
}
