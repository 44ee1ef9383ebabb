/** The playground of the README, or one of three companies, with the people and controllers that all lives share. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { kubeconfigOf } from '../../../cmd/kubectl-chain/installation/founding/host-node.ts';
import { writeMemberKey } from '../../../cmd/kubectl-chain/keys/key-files.ts';
import type { ProposalJson } from '../../../src/review/proposal/proposal-json.ts';
import type { PolicySpec } from '../../../src/governance/policy.ts';
import { baselineKey } from '../../../src/modules/baselines/state-keys.ts';
import { isClosed } from '../../../src/modules/baselines/baseline-report.ts';
import type { BaselineProgress } from '../../../src/modules/baselines/types.ts';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import { createHttpsClient, type RequestInit, type Response } from '../../../tools/control-plane/request.ts';
import { COMPANY } from '../../../tools/playground/organisations.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import type { CommandResult } from '../../../tools/playground/run-command.ts';
import type { MemberRole } from '../../../src/types/chain.ts';
import { COMPANY_OF, type Sender } from '../../life/company.ts';
import { valueAt } from '../../life/manifests.ts';
import { proposalIn, type Committee } from '../harness/committee.ts';
import { openFindings, stateOf } from '../harness/findings.ts';
import { asAdmin, createNamespace } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';
import { withCompany, withPlayground, type World } from '../harness/with-playground.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { installBackups } from './backups.ts';
import { withTerms, type PolicyTerms } from './policy.ts';

/** For a state that must come. Only a failing test waits this long. */
export const WAIT_MS = 180_000;

/** A namespace that all may edit, and that is never governed. */
export const HELM_STORAGE = 'releases';

const CONTROLLERS = 'controllers';
const ACCOUNTS = `/api/v1/namespaces/${CONTROLLERS}/serviceaccounts`;
const accountOf = (name: string): string => `system:serviceaccount:${CONTROLLERS}:${name}`;
/** Dave only votes: without him, Carol would lack two colleagues once Bob has left. */
const READER = 'dave';
/** Bob joins beta and Carol alpha. Dave and Erin can outvote alpha. */
const COMPANIES = [
  { name: 'alpha', person: 'alice' },
  { name: 'beta', person: 'dave' },
  { name: 'gamma', person: 'erin' },
];
const EDITORS = ['bob', 'carol', 'mallory', 'pipeline', 'argo', 'operator'] as const;

/** As the gate sees it. */
export const userOf = (sender: Sender): string =>
  sender === 'impostor' ? accountOf('argo') : sender === 'argo' || sender === 'operator' ? accountOf(sender) : sender;

/** One chain for all tests of a file. `isShared`: three companies run it, each with its node. */
export function withLivingCompany({ isShared = false } = {}): () => Company {
  let company: Company;
  const users = [...(isShared ? ['bob', 'carol'] : ['dave']), 'pipeline', 'impostor'].map((name) => ({
    name,
    groups: [],
  }));
  const options = {
    controlPlane: 'full',
    steady: true,
    cluster: { users, extraControllerArgs: ['--horizontal-pod-autoscaler-sync-period=1s'] },
  } as const;
  const found = (world: World) => (company = new Company(world, isShared)).found();
  if (isShared) withPlayground({ ...options, orgs: COMPANIES }, found);
  else withCompany({ ...options, company: { onCall: ['carol'], mayRepair: ['carol'] } }, found);
  return () => company;
}

export class Company {
  readonly playground: Playground;
  readonly committee: Committee;
  readonly isShared: boolean;
  readonly #anonymous: ReturnType<typeof createHttpsClient>;
  readonly #tokens = new Map<Sender, string>();

  constructor({ playground, committee }: World, isShared: boolean) {
    this.isShared = isShared;
    this.playground = playground;
    this.committee = committee;
    this.#anonymous = createHttpsClient(playground.cluster.apiServerUrl, playground.cluster.caFile);
  }

  async found(): Promise<void> {
    const { playground } = this;
    await createNamespace(playground, CONTROLLERS);
    for (const name of ['argo', 'operator']) await asAdmin(playground, 'POST', ACCOUNTS, { metadata: { name } });
    await asAdmin(playground, 'POST', '/apis/rbac.authorization.k8s.io/v1/clusterroles', {
      metadata: { name: 'as-argo' },
      rules: [{ apiGroups: [''], resources: ['serviceaccounts'], resourceNames: ['argo'], verbs: ['impersonate'] }],
    });
    await playground.cluster.grantRole({ user: 'impostor', role: 'as-argo', namespace: CONTROLLERS });
    await createNamespace(playground, HELM_STORAGE);
    await this.#admitEditors(HELM_STORAGE, 'edit');
    await installBackups(playground);
    if (this.isShared) {
      await createNamespace(playground, COMPANY.governed);
      await this.decide(this.#newcomer('bob', ['member']));
      await this.decide(this.#newcomer('carol', ['member', 'emergency']));
      await this.decide(['govern', COMPANY.governed]);
    } else
      await this.committee.approve(
        await this.propose(this.#newcomer('dave', ['member'])),
        ['alice', 'bob'],
        'EXECUTED',
      );
    await this.healthy();
  }

  async #admitEditors(namespace: string, role: string): Promise<void> {
    await Promise.all(EDITORS.map((one) => this.playground.cluster.grantRole({ user: userOf(one), role, namespace })));
  }

  /** A new one, not governed, which all may edit. Bob is a member, also if he has left in an earlier life. */
  async newNamespace(role = 'edit'): Promise<string> {
    const created = await asAdmin(this.playground, 'POST', '/api/v1/namespaces', {
      metadata: { generateName: 'life-' },
    });
    const namespace = String(created.metadata?.name);
    await this.#admitEditors(namespace, role);
    const account = `/api/v1/namespaces/${namespace}/serviceaccounts/default`;
    await until(account, async () => (await this.request('alice', account)).status === 200, WAIT_MS);
    const { items } = await this.json<{ items: readonly { name: string }[] }>(['members']);
    if (!items.some(({ name }) => name === 'bob')) await this.decide(this.#hiring('bob'));
    return namespace;
  }

  /** The policy that the plugin has written for `shop`, with these terms and the operator exempt. */
  async govern(namespace: string, terms: PolicyTerms = {}): Promise<void> {
    const { stdout } = await this.must('alice', ['policies', COMPANY.governed, '--output=json']);
    const policy = JSON.parse(stdout.replaceAll(`"${COMPANY.governed}"`, `"${namespace}"`)) as { spec: PolicySpec };
    const file = JSON.stringify({ ...policy, spec: withTerms(policy.spec, namespace, userOf('operator'), terms) });
    await this.#untilAdopted(namespace, await this.decide(['policy', '--filename=-'], 'alice', file));
  }

  /** After `--mode warn`. */
  async enforce(namespace: string): Promise<void> {
    await this.#untilAdopted(namespace, await this.decide(['govern', namespace, '--mode=enforce']));
  }

  async #untilAdopted(namespace: string, proposal: number): Promise<void> {
    // The gate of several companies covers the whole cluster already.
    if (!this.isShared) await this.must('alice', ['install', '--yes']);
    const key = baselineKey(CLUSTER_NAME, { policy: namespace, proposal });
    const isAdopted = async (): Promise<boolean> => {
      const progress = await stateOf<BaselineProgress>(this.committee.reader, key);
      return progress !== undefined && isClosed(progress, 1);
    };
    await until(`the baseline of ${namespace} is adopted`, isAdopted, WAIT_MS);
  }

  async ungovern(namespace: string, how?: 'warn'): Promise<void> {
    await this.decide(how === 'warn' ? ['govern', namespace, '--mode=warn'] : ['ungovern', namespace]);
  }

  /** Every use of break-glass, and every finding. Returns the reviews. */
  async ratify(): Promise<readonly string[]> {
    const printed: string[] = [];
    for (const id of await this.committee.liveProposals()) {
      const { config } = await this.committee.proposal(id);
      if (config[0]?.type === 'breakglass-ratify') printed.push(await this.approve(id, 'EXECUTED'));
    }
    const findings = (await openFindings(this.committee.reader)).map(({ id }) => `finding/${id}`);
    if (findings.length > 0) printed.push(await this.approve(await this.propose(['ratify', ...findings]), 'EXECUTED'));
    return printed;
  }

  async duringOutage(repair: () => Promise<void>): Promise<void> {
    await this.playground.stopNode(0);
    await repair();
    await this.playground.startNode(0);
    await this.playground.waitUntilHooked();
  }

  async healthy(): Promise<void> {
    await this.must('alice', ['status', '--wait-for=healthy', `--timeout=${WAIT_MS / 1000}s`]);
  }

  async request(sender: Sender, path: string, init: RequestInit = {}): Promise<Response> {
    const sending = (headers: Record<string, string>) => ({ ...init, headers, timeoutMs: WAIT_MS });
    if (sender === 'argo' || sender === 'operator')
      return this.#anonymous.request(path, sending({ authorization: `Bearer ${await this.#tokenOf(sender)}` }));
    const headers = sender === 'impostor' ? { 'impersonate-user': userOf(sender) } : {};
    return this.playground.cluster.request(path, sending(headers), sender);
  }

  /** The environment in which Helm acts as this user. kubectl needs the context as a flag. */
  async kubeconfigOf(sender: Sender): Promise<Record<string, string>> {
    if (sender !== 'argo' && sender !== 'operator') return { HELM_KUBECONTEXT: sender };
    const { apiServerUrl: server, caFile } = this.playground.cluster;
    const caData = readFileSync(caFile, 'base64');
    const config = kubeconfigOf({ server, caData, tlsServerName: '', token: await this.#tokenOf(sender) });
    const file = join(this.playground.dir, `${sender}.kubeconfig`);
    writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
    return { KUBECONFIG: file, HELM_KUBECONTEXT: String(valueAt(config, 'current-context')) };
  }

  async #tokenOf(account: Sender): Promise<string> {
    const known = this.#tokens.get(account);
    if (known !== undefined) return known;
    const spec = { expirationSeconds: 86_400 };
    const { status } = await asAdmin(this.playground, 'POST', `${ACCOUNTS}/${account}/token`, { spec });
    this.#tokens.set(account, (status as { token: string }).token);
    return this.#tokenOf(account);
  }

  // --- the plugin

  run(member: string, args: readonly string[], stdin = '', env: Record<string, string> = {}): Promise<CommandResult> {
    const options = { stdin, env: { ...env, KUBECTL_CHAIN_KEY: this.#keyOf(member) }, timeoutMs: 2 * WAIT_MS };
    return this.playground.chain(null, [`--context=${member}`, ...args], options);
  }

  async must(member: string, args: readonly string[], stdin = ''): Promise<CommandResult> {
    const result = await this.run(member, args, stdin);
    if (result.code !== 0) throw new Error(`${member}$ kubectl chain ${args.join(' ')}\n${result.shown}`);
    return result;
  }

  async json<T>(args: readonly string[]): Promise<T> {
    const { stdout, shown } = await this.run('alice', [...args, '--output=json']);
    if (stdout === '') throw new Error(`kubectl chain ${args.join(' ')}\n${shown}`);
    return JSON.parse(stdout) as T;
  }

  show(proposal: number): Promise<ProposalJson> {
    return this.json(['show', `proposal/${proposal}`]);
  }

  async propose(args: readonly string[], member = 'alice', stdin = ''): Promise<number> {
    return proposalIn((await this.must(member, ['propose', ...args, '--yes', '--output=name'], stdin)).stdout);
  }

  /** Returns the review that the first voter read. */
  async approve(proposal: number, state: 'APPROVED' | 'EXECUTED' = 'APPROVED'): Promise<string> {
    const open = await this.committee.until(proposal, ({ deadlineVotingMs }) => deadlineVotingMs !== null, WAIT_MS);
    const isOutvoted = this.isShared && state === 'APPROVED' && open.requester.org === COMPANY_OF.bob;
    if (isOutvoted) await this.committee.vote('alice', open, 'reject');
    const { stderr } = await this.must(READER, ['approve', String(proposal), '--yes']);
    // Between companies, alpha is needed only for changes of its own members.
    for (const member of this.isShared ? ['erin', 'alice'] : ['alice'])
      if ((await this.committee.proposal(proposal)).state === 'OPEN') await this.committee.vote(member, open);
    await this.committee.until(proposal, (now) => now.state === state, WAIT_MS);
    return stderr;
  }

  async helmEnvironment(): Promise<Record<string, string>> {
    const { dir, env } = this.playground;
    const { helm } = await ensureBinaries(['helm']);
    return { ...env, PATH: `${dirname(helm)}:${env['PATH']}`, HOME: dir };
  }

  /** A change of the configuration. Returns its proposal. */
  async decide(args: readonly string[], member = 'alice', stdin = ''): Promise<number> {
    const proposal = await this.propose(args, member, stdin);
    await this.approve(proposal, 'EXECUTED');
    return proposal;
  }

  companyOf(member: string): string {
    const founded = COMPANIES.find(({ person }) => person === member)?.name;
    return this.isShared ? (founded ?? COMPANY_OF[member as Sender] ?? '') : COMPANY.name;
  }

  /** Generates the key, and returns the arguments of `propose`. */
  #newcomer(name: string, roles: readonly MemberRole[]): readonly string[] {
    writeMemberKey(this.#keyOf(name), { name, org: this.companyOf(name), roles }, null);
    return this.#hiring(name);
  }

  #keyOf(member: string): string {
    return this.playground.layout.org(this.companyOf(member)).memberKey(member);
  }

  #hiring(member: string): readonly string[] {
    const descriptor = this.playground.layout.org(this.companyOf(member)).memberDescriptor(member);
    return ['member', `--filename=${descriptor}`, `--kube-user=${member}`, '--committee'];
  }
}
