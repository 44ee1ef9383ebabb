import { join } from 'node:path';
import { FAIL_CLOSED_MODES } from '../../../../src/types/chain.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { kubeContext } from '../../core/cluster/kubeconfig.ts';
import { writePlan } from '../../configuration/committee/write-plan.ts';
import { readProductionGaps } from '../production/gaps.ts';
import { install } from '../gate/install.ts';
import { checkGovernable, warnOfMissing } from '../../configuration/govern/namespaces.ts';
import type { GovernOptions } from '../../configuration/govern/dialogue.ts';
import { refuseNetworkStorage } from '../node/storage-class.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { homeFolder, writePrivately } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../core/terminal/usage-error.ts';
import { isOnHost, readInvitation, readRequest, type Invitation } from './exchange.ts';
import { checkCluster, found, type FoundOptions } from './found.ts';
import { namedNamespaces, planGate } from './gate-plan.ts';
import { heartbeatUrlIn } from './heartbeat.ts';
import { accept } from './join.ts';
import { checkedLabel, foundingFolder, namespaceOf, writePublicly } from './layout.ts';
import { choosePeople, type PeopleOptions } from './people.ts';
import { planTerms } from './plan-terms.ts';
import { kubelet, type PodRuntime } from './pod-node.ts';
import { checkedPatches } from './pod-settings.ts';
import { plannedFounder, prepareNode, requestOf, withoutOutput, type NodeOptions } from './prepare.ts';

export interface InitOptions extends NodeOptions, PeopleOptions, GovernOptions, Omit<FoundOptions, 'name'> {
  readonly request?: readonly string[];
  readonly name?: string;
  readonly heartbeatFile?: string;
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
  const hasAny = (...flags: readonly (keyof InitOptions)[]): boolean => flags.some((flag) => given[flag] !== undefined);
  if (given.failClosed !== undefined && !FAIL_CLOSED_MODES.includes(given.failClosed))
    throw usageError(`--fail-closed ${given.failClosed}: must be ${FAIL_CLOSED_MODES.join(' or ')}`);
  if (govern === undefined && hasAny('deployer', 'mode', 'exempt', 'allow', 'cover'))
    throw usageError('--deployer, --allow, --mode, --exempt and --cover need --govern NAMESPACE');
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
  );
  const isOnlyPlan =
    !isAboutNode &&
    !hasAny('request', 'protect', 'govern', 'onlyProtected', 'image', 'name', 'kubeUser', 'mayRepair', 'direct');
  if (isOnlyPlan && orgs.length > 0) return writePlan(terminal, orgs, { ...given, chainNamespace: namespaceOf(given) });
  const options = { ...given, name: checkedLabel('--name', name ?? 'production') };
  for (const namespace of protect ?? [])
    checkedLabel('--protect', onlyProtected === true ? namespace : namespace.replaceAll('*', 'x'));
  checkGovernable(govern ?? [], [namespaceOf(options)]);
  const hasPolicy = namedNamespaces(options).length > 0;
  if (onlyProtected === true && !hasPolicy)
    throw usageError('--only-protected needs --govern NAMESPACE or --protect NAMESPACE');
  if (options.direct === true && (request?.length !== 1 || !request.map(readRequest).every(isOnHost)))
    throw usageError('--direct is for one node on a host: give one --request, from `prepare --address`');
  if (request !== undefined) {
    if (orgs.length > 0 || isAboutNode)
      throw usageError('with --request, the requests name the organisations, their members and their nodes');
    return initCommittee(terminal, request, options);
  }
  const [org] = orgs;
  if (org === undefined || orgs.length > 1)
    throw usageError('give the name of one company, or --request with the file from `kubectl chain prepare` of each');
  if (!hasPolicy) throw usageError('give --govern NAMESPACE: the namespace in which changes need a second person');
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
  await confirm(terminal, options, `let ${orgs} read everything in ${contextText(terminal, options)}, Secrets too`);
  const file = invitationFile(options);
  writePublicly(file, await found(terminal, requests, terms, options));
  terminal.stderr(describeIdentity(readInvitation(file)));
  terminal.stdout(`${file}\n`);
  const [receivers, nodesHave] =
    options.direct === true
      ? ['the host and to your colleagues', 'the node has']
      : ['all organisations; each can read only its own secrets in it', 'all nodes have'];
  terminal.stderr(`
Next, send ${file} to ${receivers}. Each of them, and you, run:
  kubectl chain join ${file}
When ${nodesHave} started, you run:
  kubectl chain install
`);
}

/** All steps of a committee, for a committee of one. */
async function initCompany(terminal: Terminal, org: string, given: Named, runtime: PodRuntime): Promise<void> {
  const heartbeat = given.heartbeatFile === undefined ? {} : { heartbeatUrl: heartbeatUrlIn(given.heartbeatFile) };
  await checkCluster(terminal, given);
  await refuseNetworkStorage(new KubeApi(terminal, given), given.storageClass);
  await checkedPatches(terminal, org, given);
  terminal.stderr(
    `This installs an admission webhook, and its server (the "node") as a pod in the namespace ${namespaceOf(given)}.\nThe node can read everything, Secrets too. Members reach its API by port-forward.\n`,
  );
  const gatePlan = await planGate(terminal, ['pod'], given);
  const options = {
    ...given,
    ...(await choosePeople(terminal, plannedFounder(terminal, org, COMPANY_VOTES, given), given)),
  };
  const terms = await planTerms(terminal, [plannedFounder(terminal, org, COMPANY_VOTES, options)], gatePlan, options);
  await confirm(terminal, options, `guard ${contextText(terminal, options)}`);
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
  terminal.stderr('waiting for the node, then installing the webhook\n');
  const gate = { name: 'kubectl-chain', failurePolicy: 'Fail' };
  await install(withoutOutput(terminal), { ...options, ...gate, chain: options.chain ?? options.name, yes: true });
  terminal.stdout(`${file}\n`);
  // Again, because the last lines are those that people read.
  const kube = new KubeApi(terminal, options);
  await warnOfMissing(terminal, kube, namedNamespaces(options));
  terminal.stderr(`
${options.mode === 'warn' ? 'The gate is installed, and only warns' : 'The cluster is guarded'}. Next, send ${file} to your colleagues, who run:
  kubectl chain join ${file}

${await readProductionGaps(kube, namespaceOf(options), org)}`);
}
