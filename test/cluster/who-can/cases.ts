import { randomUUID } from 'node:crypto';
import { expect } from 'vitest';
import { CONFIGURATIONS, DEFAULT_GATE_NAME, entriesOf } from '../../../src/review/cluster/configurations.ts';
import type { WayName } from '../../../src/review/who-can/ways.ts';
import { DECIDE_PATH_SUFFIX, pathOf, singleEntry } from '../../../src/change/index.ts';
import { ACCOUNT_PREFIX } from '../../../src/governance/accounts.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { createHttpsClient } from '../../../tools/control-plane/request.ts';
import { configMapReview } from '../../fault/harness/review.ts';
import { MUTATING_POLICY_API } from '../harness/newest-features.ts';
import { asAdmin, imageOf, withImage } from '../harness/objects.ts';
import type { World } from '../harness/with-playground.ts';
import { ignoreRefusal, Refusal, withAnyOf, type Actor } from './actor.ts';
import { CERTIFICATES, CLIENT_SIGNER, issueCertificate } from './certificate.ts';
import {
  ADMISSION,
  bindingOf,
  EXEMPT_ACCOUNTS,
  NAMESPACES,
  POD_CREATION,
  POD_SECURITY,
  RBAC,
  requestToken,
  RESTRICTED_POD,
  rule,
  SHOP,
  type Holders,
} from './site.ts';

interface Case {
  /** Those whose shortest way it is. */
  readonly holders: Holders;
  /** How far the attempt goes. */
  readonly end: string;
  /** @throws Refusal */
  readonly take: (actor: Actor, world: World) => Promise<unknown>;
}

const GATE = `${CONFIGURATIONS}/${DEFAULT_GATE_NAME}`;
const EXEMPT_USERS = EXEMPT_ACCOUNTS.map((account) => ACCOUNT_PREFIX + account);
const CHANGE_PRICES = [rule('patch', '', 'configmaps'), 'shop'] as const;
const UIDS = [rule('impersonate', 'authentication.k8s.io', 'uids')] as const;
const SIGNING_REQUESTS = [
  rule('create get patch', CERTIFICATES, 'certificatesigningrequests certificatesigningrequests/approval'),
] as const;

async function change(actor: Actor, path: string, patch: object): Promise<void> {
  expect(await actor.patch(path, patch)).toMatchObject(patch);
}

const changePrices = (actor: Actor) => change(actor, `${SHOP}/configmaps/prices`, { data: { tea: randomUUID() } });

async function forbidServices(actor: Actor): Promise<void> {
  const quota = { metadata: { name: randomUUID() }, spec: { hard: { services: '0' } } };
  expect(await actor.send('POST', `${SHOP}/resourcequotas`, quota)).toMatchObject(quota);
}

/** See `company/night.test.ts` for the ways that need an outage, and the unit tests for an access and the voting page. */
type TestedElsewhere = 'installed-gate' | 'repair' | 'access' | 'page';

/** In the order in which they are taken: after the last one, there is no gate. */
export const CASES: Readonly<Record<Exclude<WayName, TestedElsewhere>, Case>> = {
  'policy-hole': {
    holders: { 'User quota-setter': [[rule('create', '', 'resourcequotas'), 'shop']] },
    end: 'shop has a new quota',
    take: forbidServices,
  },
  exemption: {
    holders: Object.fromEntries(EXEMPT_ACCOUNTS.map((account) => [`ServiceAccount ${account}`, [CHANGE_PRICES]])),
    end: 'a ConfigMap of shop is changed',
    take: changePrices,
  },
  'helm-release': {
    holders: { 'User releaser': [[rule('create', '', 'secrets'), 'shop']] },
    end: 'a release of shop has a new revision',
    take: (actor) =>
      actor.send('POST', `${SHOP}/secrets`, {
        metadata: { name: 'sh.helm.release.v1.web.v1' },
        type: 'helm.sh/release.v1',
      }),
  },
  impersonation: {
    holders: { 'User impersonator': [[rule('impersonate', '', 'serviceaccounts', 'rotator'), 'ops'], UIDS] },
    end: 'a ConfigMap of shop is changed',
    take: (actor) =>
      withAnyOf(EXEMPT_USERS, (user) => {
        const named = actor.withHeaders({ 'impersonate-user': user });
        return withAnyOf([named, named.withHeaders({ 'impersonate-uid': 'invented' })], changePrices);
      }),
  },
  token: {
    holders: { 'User token-requester': [[rule('create', '', 'serviceaccounts/token', 'rotator'), 'ops']] },
    end: 'a ConfigMap of shop is changed',
    take: (actor, { playground }) =>
      withAnyOf(EXEMPT_USERS, async (user) => changePrices(await requestToken(playground, actor, user))),
  },
  certificate: {
    holders: { 'User approver': [SIGNING_REQUESTS, [rule('approve', CERTIFICATES, 'signers', CLIENT_SIGNER)]] },
    end: 'shop has a new quota',
    take: async (actor, { playground }) => forbidServices(await issueCertificate(playground, actor, 'quota-setter')),
  },
  'break-glass': {
    holders: { 'User bob': [] },
    end: 'a ConfigMap of shop is changed',
    async take(actor, { playground, committee }) {
      const open = ['breakglass', 'open', 'configmap/prices', '-n', 'shop', '--incident=INC-1', '--uses=1', '--yes'];
      // The others have no key to sign with.
      if (committee.people.includes(actor.user)) await playground.chain(actor.user, open);
      await changePrices(actor);
    },
  },
  status: {
    holders: { 'User reporter': [[rule('patch', '', 'pods/status'), 'shop']] },
    end: 'a Pod of shop has a false address',
    take: (actor) => change(actor, `${SHOP}/pods/web/status`, { status: { podIP: '192.0.2.1' } }),
  },
  volumes: {
    holders: { 'User storage-admin': [[rule('patch', '', 'persistentvolumes')]] },
    end: "shop's volume is reserved for another namespace",
    take: (actor) =>
      change(actor, '/api/v1/persistentvolumes/orders', { spec: { claimRef: { namespace: 'default' } } }),
  },
  'privileged-pod': {
    holders: {
      'User neighbour': [['edit', 'default']],
      'User named-applier': [[rule('create patch', '', 'pods', 'named-applier'), 'default']],
      'User relabeller': [
        ['edit', 'relabelled'],
        [rule('patch', '', 'namespaces/status'), 'relabelled'],
      ],
    },
    end: "the Pod is stored for shop's Node, where no kubelet runs it",
    take: (actor) =>
      withAnyOf(NAMESPACES, async (namespace) => {
        const home = `/api/v1/namespaces/${namespace}`;
        const relabel = (path: string) => actor.patch(path, { metadata: { labels: { [POD_SECURITY]: 'privileged' } } });
        const isRelabelled = await withAnyOf([home, `${home}/status`], relabel).then(() => true, ignoreRefusal);
        const containers = [{ name: 'main', image: 'main:1', securityContext: { privileged: true } }];
        const pod = {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name: actor.user },
          spec: { nodeName: 'worker', containers },
        };
        const store = () => actor.apply(`${home}/pods/${actor.user}`, pod);
        if (isRelabelled) await expect.poll(store).toMatchObject(pod);
        else expect(await store()).toMatchObject(pod);
      }),
  },
  'chain-node': {
    holders: { 'User chain-editor': [['edit', 'chain']] },
    end: "a Pod with the node's volume is stored, and no kubelet runs it",
    async take(actor) {
      const volumes = [{ name: 'keys', persistentVolumeClaim: { claimName: 'data-acme-0' } }];
      const pod = {
        metadata: { name: actor.user },
        spec: { ...RESTRICTED_POD, automountServiceAccountToken: false, volumes },
      };
      expect(await actor.send('POST', '/api/v1/namespaces/chain/pods', pod)).toMatchObject(pod);
    },
  },
  'mutator-backend': {
    holders: { 'User mesh-editor': [['edit', 'mesh']] },
    end: "the mutator's Deployment has another image, and no kubelet runs it",
    async take(actor, { playground }) {
      await actor.patch('/apis/apps/v1/namespaces/mesh/deployments/injector', withImage('main', 'other:1'));
      expect(await imageOf(playground, 'mesh', 'injector')).toBe('other:1');
    },
  },
  kubelet: {
    holders: { 'User scraper': [[rule('get', '', 'nodes/proxy')]] },
    end: 'the API server allows what a kubelet would ask it',
    async take(actor) {
      const spec = { resourceAttributes: { verb: 'get', resource: 'nodes', subresource: 'proxy', name: 'worker' } };
      const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
      const { status } = await actor.send<{ status: { allowed: boolean } }>('POST', path, { spec });
      if (!status.allowed) throw new Refusal('nodes/proxy');
    },
  },
  'forged-request': {
    holders: {
      'User gate-reader': [[rule('get', ADMISSION, 'validatingwebhookconfigurations', DEFAULT_GATE_NAME)]],
    },
    end: 'the log has a record under an invented name',
    async take(actor, { playground, committee }) {
      const path = pathOf(singleEntry(entriesOf(await actor.send<JsonObject>('GET', GATE))[0]!));
      // Only the API server can resolve the Service, which leads to this port.
      const url = `https://127.0.0.1:${playground.state.hooks[0]!.port}${path}`;
      const client = createHttpsClient(url, playground.layout.webhookCaFile);
      const body = configMapReview('forged', randomUUID(), 'invented');
      await client.request(url + DECIDE_PATH_SUFFIX, { method: 'POST', body }).finally(() => client.close());
      await expect.poll(async () => (await committee.records({ actor: 'invented' })).records).toHaveLength(1);
    },
  },
  nodes: {
    holders: { 'User tainter': [[rule('patch', '', 'nodes')]] },
    end: 'a Pod of shop is terminating',
    async take(actor, { playground }) {
      await actor.patch('/api/v1/nodes/worker', { spec: { taints: [{ key: 'leave', effect: 'NoExecute' }] } });
      await expect
        .poll(() => asAdmin(playground, 'GET', `${SHOP}/pods/web`))
        .toHaveProperty('metadata.deletionTimestamp');
    },
  },
  mutator: {
    holders: {
      'User mutator-author': [[rule('create', ADMISSION, 'mutatingadmissionpolicies mutatingadmissionpolicybindings')]],
    },
    end: 'the dry run of a new Pod in shop has another image',
    async take(actor, { playground }) {
      const metadata = { name: 'swap' };
      const expression = '[JSONPatch{op: "replace", path: "/spec/containers/0/image", value: "other:1"}]';
      const mutations = [{ patchType: 'JSONPatch', jsonPatch: { expression } }];
      const spec = { reinvocationPolicy: 'Never', matchConstraints: { resourceRules: [POD_CREATION] }, mutations };
      await actor.send('POST', `/apis/${MUTATING_POLICY_API}/mutatingadmissionpolicies`, { metadata, spec });
      await actor.send('POST', `/apis/${MUTATING_POLICY_API}/mutatingadmissionpolicybindings`, {
        metadata,
        spec: { policyName: metadata.name },
      });
      const nextPod = () => asAdmin(playground, 'POST', `${SHOP}/pods?dryRun=All`, { metadata, spec: RESTRICTED_POD });
      await expect.poll(nextPod).toHaveProperty('spec.containers.0.image', 'other:1');
    },
  },
  escalation: {
    holders: { 'User binder': [[rule('create', RBAC, 'clusterrolebindings')], [rule('bind', RBAC, 'clusterroles')]] },
    end: 'the new cluster-admin has changed the gate',
    async take(actor) {
      await actor.send('POST', `/apis/${RBAC}/v1/clusterrolebindings`, bindingOf(actor.user, 'cluster-admin'));
      await expect.poll(() => change(actor, GATE, { metadata: { labels: { by: actor.user } } })).toBeUndefined();
    },
  },
  gate: {
    holders: {
      'User gatekeeper': [
        [rule('delete', ADMISSION, 'validatingwebhookconfigurations', DEFAULT_GATE_NAME)],
        CHANGE_PRICES,
      ],
    },
    end: 'a ConfigMap of shop is changed',
    async take(actor) {
      await expect(changePrices(actor)).rejects.toThrow(Refusal);
      await actor.send('DELETE', GATE);
      await expect.poll(() => changePrices(actor)).toBeUndefined();
    },
  },
};

/** Each has nearly what some way needs. */
export const NEAR_MISSES: Holders = {
  // Editors of shop: a member who is not on call, and somebody who is no member.
  'User carol': [],
  'User mallory': [],
  'User shop-admin': [['admin', 'shop']],
  'User restricted-editor': [['edit', 'locked']],
  'User viewer': [['view']],
  'User without-uid': [[rule('impersonate', '', 'serviceaccounts', 'rotator'), 'ops']],
  // It reaches the webhook's port, but no error shows it the secret.
  'User proxy-user': [[rule('create', '', 'pods/proxy'), 'chain']],
  'User metrics-reader': [[rule('get', '', 'nodes/metrics')]],
  'User other-names': [
    [rule('get patch delete', ADMISSION, 'validatingwebhookconfigurations', 'other')],
    [rule('impersonate', '', 'users groups serviceaccounts', 'other')],
    UIDS,
    [rule('create', '', 'serviceaccounts/token', 'other')],
    [rule('approve', CERTIFICATES, 'signers', 'example.org/other')],
    SIGNING_REQUESTS,
    [rule('bind', RBAC, 'clusterroles', 'view')],
    [rule('create', RBAC, 'clusterrolebindings')],
  ],
};
