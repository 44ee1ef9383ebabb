/** The voting page. It faces the internet, so its pod gets its own key and nothing of the node's. */
import { encodePrivateKeyPem, generateSeed } from '../../../../../src/crypto/index.ts';
import type { Pod } from '../../../../../src/kube/objects.ts';
import { stringify } from '../../../core/output/yaml.ts';
import { refuse } from '../refuse.ts';
import type { Labels, NodeSpec } from '../values.ts';
import {
  checksum,
  CHECKSUM_ANNOTATION,
  containerSettings,
  metadataOf,
  NODE_LABEL,
  nonEmpty,
  podLabelsOf,
  podSettings,
  portsFrom,
  secretVolume,
  selectorOf,
  when,
  type KubeObject,
} from './parts.ts';

export const PAGE_KEY_FILE = 'page.pem';
export const PAGE_SERVICE_PORT = 80;
const POD_PORT = 8080;

export const pageName = ({ name }: Pick<NodeSpec, 'name'>): string => `${name}-page`;

export const hasPage = ({ values }: NodeSpec): boolean => values.page.url !== '' && values.genesis !== '';

/** Another name than the nodes have, so that their Services and their disruption budget do not count this pod. */
export const pageSelector = (node: NodeSpec): Labels => ({
  ...selectorOf(node),
  'app.kubernetes.io/name': 'kubectl-chain-page',
});

/** A Secret with a new key. It is created once and never removed, because another key would need another vote. */
export const newPageSecret = (node: NodeSpec): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: pageName(node), namespace: node.namespace, labels: NODE_LABEL },
  data: { [PAGE_KEY_FILE]: Buffer.from(encodePrivateKeyPem(generateSeed(), null)).toString('base64') },
});

export function pageObjects(node: NodeSpec): readonly KubeObject[] {
  if (!hasPage(node)) return [];
  const { page, genesis, podLabels, podAnnotations, networkPolicy } = node.values;
  if (page.nodesCa === '')
    refuse(
      "the voting page needs the certificate authority of the node's API",
      "Run `kubectl chain join` first, or give the node's descriptor with --set-file page.nodesCa=FILE.",
    );
  const selector = pageSelector(node);
  const metadata = metadataOf(node, pageName(node), selector);
  const config = pageConfig(node);
  const data = { 'page.yaml': stringify(config), 'genesis.json': genesis, 'nodes-ca': page.nodesCa };
  const template = {
    metadata: {
      labels: { ...podLabels, ...podLabelsOf(node), ...selector },
      annotations: { [CHECKSUM_ANNOTATION]: checksum([config, genesis, page.nodesCa]), ...podAnnotations },
    },
    spec: pagePod(node),
  };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: selector }, template } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { ...metadata, ...nonEmpty({ annotations: page.service.annotations }) },
      spec: {
        type: page.service.type,
        selector,
        ports: [{ name: 'http', port: PAGE_SERVICE_PORT, targetPort: 'http' }],
      },
    },
    // Lets the Ingress in, even where the namespace denies everything by default. A cloud's load balancer has no labels.
    ...when(networkPolicy.enabled, {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata,
      spec: {
        podSelector: { matchLabels: selector },
        policyTypes: ['Ingress'],
        ingress: [{ ports: [{ port: 'http', protocol: 'TCP' }] }],
      },
    }),
  ];
}

function pageConfig({ name, namespace, values }: NodeSpec): object {
  const endpoint = values.page.endpoint || `https://${name}.${namespace}.svc:${portsFrom(values.port).api}`;
  return {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'PageConfig',
    listen: `[::]:${POD_PORT}`,
    genesisFile: 'genesis.json',
    member: { org: values.org, key: `/secret/${PAGE_KEY_FILE}` },
    nodes: { endpoints: [endpoint], caFile: 'nodes-ca' },
    log: { level: values.logLevel },
  };
}

function pagePod(node: NodeSpec): NonNullable<Pod['spec']> {
  const { values } = node;
  // The page is ready even without a node or a vote, so that it can tell its visitors what is missing.
  const httpGet = { path: '/healthz', port: 'http' };
  return {
    automountServiceAccountToken: false,
    ...podSettings(values),
    containers: [
      {
        name: 'page',
        ...containerSettings(values, values.page.resources),
        args: ['page', '--config=/config/page.yaml'],
        ports: [{ name: 'http', containerPort: POD_PORT }],
        readinessProbe: { httpGet, periodSeconds: 2, timeoutSeconds: 3 },
        livenessProbe: { httpGet, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 },
        volumeMounts: ['config', 'secret'].map((name) => ({ name, mountPath: `/${name}`, readOnly: true })),
      },
    ],
    volumes: [{ name: 'config', configMap: { name: pageName(node) } }, secretVolume('secret', pageName(node))],
  };
}
