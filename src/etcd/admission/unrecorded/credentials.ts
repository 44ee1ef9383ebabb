import { at, CONTROLLER_ACCOUNTS, jsonEqual, listAt, selectsLabels, textAt } from '../../../change/index.ts';
import type { JsonObject } from '../../../types/json.ts';
import { addsNoAuthority } from './authorities.ts';
import { added, changedKeys, exists, keeps, OWNERS, WRITE, type Candidate, type Entry, type Others } from './entry.ts';

const ROOT_CA = 'kube-root-ca.crt';
const TOKEN_SECRET = 'kubernetes.io/service-account-token';
const INVALID_SINCE = 'kubernetes.io/legacy-token-invalid-since';
const ACCOUNT_UID = 'kubernetes.io/service-account.uid';
const KUBELET_SIGNERS = ['kubernetes.io/kube-apiserver-client-kubelet', 'kubernetes.io/kubelet-serving'];

export const CREDENTIALS: readonly Entry[] = [
  {
    kinds: ['ServiceAccount'],
    operations: ['CREATE'],
    text: 'it is `default` in a namespace that exists, or the account of a built-in controller, and names no owner or token Secret',
    when: (account) => keeps(account, ...OWNERS) && keeps(account, 'secrets'),
    given: ({ namespace, name }, { recent }) =>
      name === 'default'
        ? exists(recent.named('namespaces', '', namespace))
        : CONTROLLER_ACCOUNTS.has(`system:serviceaccount:${namespace}:${name}`) ||
          (namespace === 'kube-system' && exists(recent.named('clusterrolebindings', '', `system:controller:${name}`))),
  },
  {
    kinds: ['ClusterRole'],
    operations: ['UPDATE'],
    changes: { fields: ['rules'] },
    text: 'it aggregates, and each new rule is in a role that it selects',
    when: ({ before }) => listAt(before, 'aggregationRule', 'clusterRoleSelectors').length > 0,
    given: (role, { recent }) => {
      const selectors = listAt(role.before, 'aggregationRule', 'clusterRoleSelectors');
      const rules = recent
        .all('clusterroles', '')
        .filter((source) => selectors.some((selector) => selectsLabels(selector, at(source, 'metadata', 'labels'))))
        .flatMap((source) => listAt(source, 'rules'))
        .toArray();
      return added(role, 'rules').every((rule) => rules.some((other) => jsonEqual(rule, other)));
    },
  },
  {
    kinds: ['ConfigMap'],
    operations: ['CREATE', 'UPDATE'],
    changes: { fields: ['data'], annotations: ['kubernetes.io/description'] },
    text: 'it is `kube-root-ca.crt`, with only authorities that the one in `kube-system` has',
    when: (map) =>
      map.name === ROOT_CA &&
      Object.keys(map.after['data'] ?? {}).join() === 'ca.crt' &&
      keeps(map, 'immutable') &&
      keeps(map, 'binaryData'),
    given: ({ after }, others) => isRootCa(textAt(after, 'data', 'ca.crt'), others),
  },
  {
    kinds: ['ClusterTrustBundle'],
    operations: WRITE,
    changes: { fields: ['spec.trustBundle'] },
    text: 'it is that of the API server, with the same authorities',
    when: ({ write, after }) =>
      at(write.before ?? after, 'spec', 'signerName') === 'kubernetes.io/kube-apiserver-serving',
    given: ({ write, after }, others) =>
      write.operation === 'DELETE' || isRootCa(textAt(after, 'spec', 'trustBundle'), others),
  },
  {
    kinds: ['ConfigMap'],
    operations: ['UPDATE'],
    changes: { fields: ['data'] },
    text: 'only the signatures in `kube-public/cluster-info` change',
    when: (map) =>
      map.namespace === 'kube-public' &&
      map.name === 'cluster-info' &&
      changedKeys(map, 'data').every((key) => key.startsWith('jws-kubeconfig-')),
  },
  {
    kinds: ['Secret'],
    operations: ['UPDATE'],
    changes: {
      fields: ['data'],
      labels: ['kubernetes.io/legacy-token-last-used', INVALID_SINCE],
      annotations: [ACCOUNT_UID],
    },
    text: 'the Secret of a ServiceAccount gets its first token, its namespace or the root authorities. Only one that its account lists can become invalid',
    when: ({ before }) => before['type'] === TOKEN_SECRET,
    given: maintainsToken,
  },
  {
    kinds: ['Secret'],
    operations: ['DELETE'],
    text: 'it is a bootstrap token that has expired, or a token that is invalid or whose ServiceAccount is gone',
    given: (secret, others) => isExpiredBootstrapToken(secret) || isDeadToken(secret, others),
  },
  {
    kinds: ['CertificateSigningRequest'],
    operations: WRITE,
    changes: { fields: ['status'] },
    text: 'the certificate of a kubelet is requested or approved; any request is deleted',
    when: ({ write, after }) =>
      write.operation === 'DELETE' || KUBELET_SIGNERS.includes(textAt(after, 'spec', 'signerName')),
  },
  {
    kinds: ['PodCertificateRequest'],
    operations: ['CREATE', 'DELETE'],
    text: 'a new one names a Pod with its Node and ServiceAccount',
    given: ({ write, namespace, after }, { recent }) =>
      write.operation === 'DELETE' ||
      recent
        .named('pods', namespace, textAt(after, 'spec', 'podName'))
        .some((pod) =>
          ['nodeName', 'serviceAccountName'].every((field) => at(pod, 'spec', field) === at(after, 'spec', field)),
        ),
  },
];

const dataOf = (secret: JsonObject, key: string): string =>
  Buffer.from(textAt(secret, 'data', key), 'base64').toString();

const accountOf = ({ namespace, before }: Candidate) =>
  [
    'serviceaccounts',
    namespace,
    textAt(before, 'metadata', 'annotations', 'kubernetes.io/service-account.name'),
  ] as const;

/** Until the first controller manager has published it, nothing tells the authority. */
function isRootCa(bundle: string, { recent }: Others): boolean {
  const known = recent
    .named('configmaps', 'kube-system', ROOT_CA)
    .map((map) => textAt(map, 'data', 'ca.crt'))
    .toArray();
  return known.length === 0 || (bundle.includes('-----BEGIN ') && addsNoAuthority(bundle, known));
}

function maintainsToken(secret: Candidate, others: Others): boolean {
  const { name, before, after } = secret;
  const isFilled = (key: string): boolean =>
    key === 'ca.crt'
      ? isRootCa(dataOf(after, key), others)
      : ['token', 'namespace'].includes(key) && dataOf(before, key) === '';
  const accounts = others.recent.named(...accountOf(secret)).toArray();
  const [uid, invalid] = [
    ['metadata', 'annotations', ACCOUNT_UID],
    ['metadata', 'labels', INVALID_SINCE],
  ] as const;
  const isListed = accounts.some((account) => listAt(account, 'secrets').some((one) => at(one, 'name') === name));
  return (
    changedKeys(secret, 'data').every(isFilled) &&
    (keeps(secret, ...uid) || accounts.some((account) => at(account, 'metadata', 'uid') === at(after, ...uid))) &&
    (keeps(secret, ...invalid) || (isListed && at(after, ...invalid) !== undefined))
  );
}

function isDeadToken(secret: Candidate, { cluster }: Others): boolean {
  const { before } = secret;
  if (before['type'] !== TOKEN_SECRET) return false;
  const account = cluster.get(...accountOf(secret));
  if (account === undefined || at(before, 'metadata', 'labels', INVALID_SINCE) !== undefined) return true;
  return !['', textAt(account, 'metadata', 'uid')].includes(textAt(before, 'metadata', 'annotations', ACCOUNT_UID));
}

/** For the cleaner, a date that it cannot read has passed. Its clock may be a minute ahead. */
function isExpiredBootstrapToken({ namespace, before }: Candidate): boolean {
  if (namespace !== 'kube-system' || before['type'] !== 'bootstrap.kubernetes.io/token') return false;
  const expiration = dataOf(before, 'expiration');
  return expiration !== '' && !(Date.parse(expiration) > Date.now() + 60_000);
}
