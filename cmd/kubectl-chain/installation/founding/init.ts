import { join } from 'node:path';
import { screen } from '../../../../src/text/terminal.ts';
import { anyOf } from '../../../../src/codec/english.ts';
import { replicaCount } from '../../../../src/governance/replicas.ts';
import { FAIL_CLOSED_MODES } from '../../../../src/types/chain.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { writePlan } from '../../configuration/committee/write-plan.ts';
import { readChecklist } from '../production/checklist.ts';
import { missingLines } from '../production/item-text.ts';
import { install } from '../gate/install.ts';
import { checkGovernable, warnOfMissing } from '../../configuration/govern/namespaces.ts';
import type { GovernOptions } from '../../configuration/govern/dialogue.ts';
import { changeNode } from '../node/change.ts';
import { findNode } from '../node/installed.ts';
import { checkedPageUrl, introducePage, withNodesCa } from '../node/page.ts';
import { patched } from '../node/values.ts';
import { keepApart } from '../node/replicas/keep-apart.ts';
import { checkedCount, untilSettled } from '../node/replicas/membership.ts';
import { refuseNetworkStorage } from '../node/storage-class.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { homeFolder, writePrivately, writePublicly } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { isOnHost, readInvitation, readRequest, refuse, type Invitation } from './exchange.ts';
import { checkCluster, found, type FoundOptions } from './found.ts';
import { joinedGenesis, planGate } from './gate-plan.ts';
import { heartbeatUrlIn } from './heartbeat.ts';
import { accept } from './join.ts';
import { checkedLabel, firstPort, foundingFolder, namespaceOf } from './layout.ts';
import { choosePeople, type PeopleOptions } from './people.ts';
import { planTerms } from './plan-terms.ts';
import { kubelet, type PodRuntime } from './pod-node.ts';
import { checkedPatches } from './pod-settings.ts';
import { addressOf, plannedFounder, prepareNode, requestOf, withoutOutput, type NodeOptions } from './prepare.ts';
import { checkPattern } from '../../../../src/governance/reasons/matcher.ts';

export interface InitOptions extends NodeOptions, PeopleOptions, GovernOptions, Omit<FoundOptions, 'name'> {
  readonly request?: readonly string[];
  readonly name?: string;
  /** This flag no longer exists, and is parsed only to name its replacement. */
  readonly protect?: unknown;
  readonly heartbeatFile?: string;
  readonly replicas?: string;
  readonly page?: string;
  readonly dir: string;
}

type Named = InitOptions & FoundOptions;

const COMPANY_VOTES = 2;

export async function init(
  terminal: Terminal,
  orgs: readonly string[],
  given: InitOptions,
  runtime = kubelet,
): Promise<void> {
  const { request, protect, govern, onlyProtected, name } = given;
  if (protect !== undefined) throw usageError('--protect has been removed; use --govern NAMESPACE instead');
  const hasAny = (...flags: readonly (keyof InitOptions)[]): boolean => flags.some((flag) => given[flag] !== undefined);
  if (given.failClosed !== undefined && !FAIL_CLOSED_MODES.includes(given.failClosed))
    throw usageError(`--fail-closed ${given.failClosed}: must be ${anyOf(FAIL_CLOSED_MODES)}`);
  if (govern === undefined && hasAny('deployer', 'mode', 'exempt', 'allow', 'cover'))
    throw usageError('--deployer, --allow, --mode, --exempt and --cover need --govern NAMESPACE');
  if (govern === undefined && hasAny('requireReason')) throw usageError('--require-reason needs --govern NAMESPACE');
  if (typeof given.requireReason === 'string') checkPattern(given.requireReason);
  const isAboutNode = hasAny(
    'me',
    'member',
    'role',
    'address',
    'storageClass',
    'set',
    'onCall',
    'mayFreeze',
    'heartbeatFile',
    'replicas',
    'page',
  );
  const isOnlyPlan =
    !isAboutNode && !hasAny('request', 'govern', 'onlyProtected', 'image', 'name', 'kubeUser', 'mayRepair', 'direct');
  if (isOnlyPlan && orgs.length > 0) return writePlan(terminal, orgs, { ...given, chainNamespace: namespaceOf(given) });
  const options = { ...given, name: checkedLabel('--name', name ?? 'production') };
  checkGovernable(govern ?? [], [namespaceOf(options)]);
  if (onlyProtected === true && govern === undefined) throw usageError('--only-protected needs --govern NAMESPACE');
  if (options.direct === true && (request?.length !== 1 || !request.map(readRequest).every(isOnHost)))
    throw usageError('--direct is for one node on a host: give one --request, from `prepare --address`');
  if (given.replicas !== undefined && (request !== undefined || orgs.length > 1))
    throw usageError(
      '--replicas is for one company whose node runs as a pod; with several companies, each company runs one node',
    );
  if (given.page !== undefined && (request !== undefined || orgs.length > 1))
    throw usageError(
      '--page is for one company whose node runs as a pod; otherwise, each company adds its own page later, with `kubectl chain node set --page URL` or on a host',
    );
  if (request !== undefined) {
    if (orgs.length > 0 || isAboutNode)
      throw usageError(
        'with --request, the request files define the organisations, their members and their nodes, so do not also give them on the command line',
      );
    return initCommittee(terminal, request, options);
  }
  const [org] = orgs;
  if (org === undefined || orgs.length > 1)
    throw usageError(
      'give the name of one company, or use --request with the file that `kubectl chain prepare` wrote for each company',
    );
  if (govern === undefined)
    throw usageError('give --govern NAMESPACE: the namespace in which changes need a second person');
  return initCompany(terminal, org, options, runtime);
}

const describeIdentity = ({ genesis, hash, fingerprint }: Invitation): string =>
  `chain ${genesis.chainName}, rules ${genesis.appVersion}, genesis ${hash}\nfingerprint: ${fingerprint}\n`;
const invitationFile = ({ dir, name }: Named): string => join(dir, `${name}.invitation.json`);
const contextText = (terminal: Terminal, options: Named): string =>
  `the cluster of kube context ${kubeContext(terminal.env, options).name || '(none)'}`;

async function initCommittee(terminal: Terminal, files: readonly string[], options: Named): Promise<void> {
  const requests = files.map(readRequest);
  await checkCluster(terminal, options);
  const places = requests.map((request) => (isOnHost(request) ? 'host' : 'pod'));
  const founders = requests.map(({ node }) => ({ ...node, name: node.org }));
  const terms = await planTerms(terminal, founders, await planGate(terminal, places, options), options);
  const orgs = requests.map(({ node }) => node.org).join(', ');
  await confirm(
    terminal,
    options,
    `let ${orgs} read everything in ${contextText(terminal, options)}, including Secrets`,
  );
  const file = invitationFile(options);
  writePublicly(file, await found(terminal, requests, terms, options));
  terminal.stderr(describeIdentity(readInvitation(file)));
  terminal.stdout(`${file}\n`);
  const [receivers, nodesHave] =
    options.direct === true
      ? ['the host and to your colleagues', 'the node has']
      : ['all organisations (each can decrypt only its own secrets)', 'all nodes have'];
  terminal.stderr(`
Next, send ${file} to ${receivers}. Everyone, including you, then runs:
  kubectl chain join ${file}
When ${nodesHave} started, run:
  kubectl chain install
`);
}

/** The addresses for the genesis; undefined for one node. A repeated `init` must make the same genesis. */
function plannedReplicas(
  terminal: Terminal,
  org: string,
  options: Named,
  runtime: PodRuntime,
): readonly string[] | undefined {
  const joined = joinedGenesis(terminal, options);
  const created = replicaCount(joined?.replicas);
  const count = options.replicas === undefined ? created : checkedCount(org, options.replicas);
  if (joined !== undefined && count !== created)
    refuse(
      `the chain ${options.name} was created with --replicas ${created}`,
      `Changing that needs a vote: \`kubectl chain node scale ${count}\`.`,
    );
  if (joined !== undefined || count === 1) return joined?.replicas;
  const port = options.address === undefined ? firstPort : addressOf(options.address).port;
  return runtime.replicaAddresses({ org, namespace: namespaceOf(options), port }, count);
}

/** All steps of a committee, for a committee of one. */
async function initCompany(terminal: Terminal, org: string, given: Named, runtime: PodRuntime): Promise<void> {
  const heartbeat = given.heartbeatFile === undefined ? {} : { heartbeatUrl: heartbeatUrlIn(given.heartbeatFile) };
  const pageUrl = given.page === undefined ? undefined : checkedPageUrl(given.page);
  const replicas = plannedReplicas(terminal, org, given, runtime);
  await checkCluster(terminal, given);
  await refuseNetworkStorage(new KubeApi(terminal, given), given.storageClass);
  await checkedPatches(terminal, org, given);
  terminal.stderr(
    `This installs an admission webhook (the "gate") and the server that answers it (the "node").\nThe node runs as ${replicas === undefined ? 'a pod' : `${replicas.length} pods`} in the namespace ${namespaceOf(given)}, and can read everything, including Secrets.\nMembers reach its API by port-forward.\n`,
  );
  const gatePlan = await planGate(terminal, ['pod'], given);
  const options = {
    ...given,
    ...(await choosePeople(terminal, plannedFounder(terminal, org, COMPANY_VOTES, given), given)),
  };
  const founder = plannedFounder(terminal, org, COMPANY_VOTES, options);
  const terms = await planTerms(terminal, [founder], gatePlan, options, replicas);
  await confirm(terminal, options, `install the gate in ${contextText(terminal, options)}`);
  const node = await prepareNode(
    terminal,
    org,
    { ...options, pod: true, votesRequired: String(COMPANY_VOTES) },
    runtime,
  );
  const requestFile = join(foundingFolder(homeFolder(terminal.env)), `${org}.request.json`);
  writePrivately(requestFile, requestOf(node));
  const file = invitationFile(options);
  writePublicly(file, await found(terminal, [readRequest(requestFile)], terms, options));
  const invitation = readInvitation(file);
  terminal.stderr(describeIdentity(invitation));
  await accept(terminal, invitation, { ...options, ...heartbeat }, runtime);
  const kube = new KubeApi(terminal, options);
  const joined = { ...options, chain: options.chain ?? options.name };
  if (replicas !== undefined && !('dir' in node.settings)) {
    await runtime.startReplicas(terminal, kube, node.settings, joined);
    await untilSettled(terminal, joined);
    await keepApart(terminal, kube, { name: org, namespace: namespaceOf(options) });
  }
  terminal.stderr('waiting for the node, then installing the gate\n');
  const gate = { name: 'kubectl-chain', failurePolicy: 'Fail' };
  await install(withoutOutput(terminal), { ...joined, ...gate, yes: true });
  terminal.stdout(`${file}\n`);
  // Again, because the last lines are those that people read.
  await warnOfMissing(terminal, kube, options.govern ?? []);
  const checklist = await readChecklist(org, {
    kube,
    nowMs: terminal.nowMs(),
    namespace: namespaceOf(options),
    replicas: replicaCount(replicas),
  });
  terminal.stderr(`
${options.mode === 'warn' ? 'The gate is installed, but it only warns' : 'The gate is installed, so governed changes now need votes'}.
Next, send ${file} to your colleagues, who run:
  kubectl chain join ${file}

${screen(missingLines(checklist ?? [], terminal.nowMs()))}`);
  if (pageUrl !== undefined) await addPage(terminal, kube, org, pageUrl, options);
}

/** This comes last, so that a page that cannot start does not keep the gate from being installed. */
async function addPage(terminal: Terminal, kube: KubeApi, org: string, url: string, options: Named): Promise<void> {
  const node = await findNode(kube, { node: org, chainNamespace: namespaceOf(options) });
  const values = withNodesCa(terminal, { ...node, values: patched(node.values, { page: { url } }) });
  terminal.stderr('\ninstalling the voting page\n');
  await changeNode(terminal, kube, node, values, { yes: true });
  await introducePage(terminal, kube, { ...node, values }, { dir: options.dir });
}
