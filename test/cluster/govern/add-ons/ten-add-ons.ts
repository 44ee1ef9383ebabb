/** Usual add-ons: the write permissions of each, and requests like those of its life cycle. */
import { CONTROLLERS, create, patch, pathTo, POD, type OwnedBy, type Write } from '../../fixtures/controller-writes.ts';

export const rule = (group: string, resources: string, verbs = 'get create update patch delete') => ({
  apiGroups: [group],
  resources: resources.split(' '),
  verbs: verbs.split(' '),
});

export const address = (ip: string): Write =>
  patch('pods/web/status', { metadata: { annotations: { 'cni.projectcalico.org/podIP': ip } } });
export const EXEC: Write = { method: 'POST', path: pathTo('pods/web/exec?command=sync&stdout=true') };
export const TOKEN = create('serviceaccounts/default/token', {}, { spec: {} });

interface AddOn {
  readonly rules: readonly object[];
  readonly writes: (ownedBy: OwnedBy) => readonly Write[];
}

/** By the name of its ServiceAccount. One is a user of the platform. */
export const ADD_ONS = {
  calico: { rules: [rule('', 'pods/status', 'patch')], writes: () => [address('192.0.2.1')] },
  'ingress-nginx': {
    rules: [rule('networking.k8s.io', 'ingresses/status', 'patch')],
    writes: () => [patch('ingresses/web/status', { status: { loadBalancer: { ingress: [{ ip: '192.0.2.80' }] } } })],
  },
  'system:l7-lb-controller': {
    rules: [rule('', 'pods/status services services/status', 'patch')],
    writes: () => [
      patch('services/web', { metadata: { finalizers: ['example.com/load-balancer'] } }),
      patch('services/web/status', { metadata: { annotations: { 'example.com/endpoint-group': 'web' } } }),
      patch('pods/web/status', { status: { conditions: [{ type: 'example.com/ready', status: 'True' }] } }),
    ],
  },
  'keda-operator': {
    rules: [
      rule('*', '*', 'get'),
      rule('*', '*/scale', 'update patch'),
      rule('autoscaling', 'horizontalpodautoscalers'),
      rule('keda.sh', 'scaledobjects scaledobjects/status'),
    ],
    writes: () => [...CONTROLLERS['keda-operator']().needs, patch('scaledobjects/main', { spec: { advanced: {} } })],
  },
  manager: {
    rules: [
      rule('', 'pods pods/status pods/exec services secrets serviceaccounts persistentvolumeclaims'),
      rule('rbac.authorization.k8s.io', 'roles rolebindings'),
      rule('db.example', 'databases databases/status'),
    ],
    writes: (ownedBy) => [
      ...CONTROLLERS.manager(ownedBy).needs,
      create('serviceaccounts', { name: 'db', ...ownedBy('Database') }),
      create('roles', { name: 'db', ...ownedBy('Database') }, { rules: [rule('db.example', 'databases/status')] }),
      create('pods', { name: 'backup' }, POD),
    ],
  },
  'cert-manager': {
    rules: [
      rule('', 'secrets pods services'),
      rule('cert-manager.io', 'certificates certificates/status certificaterequests'),
      rule('acme.cert-manager.io', 'challenges challenges/status'),
    ],
    writes: (ownedBy) => CONTROLLERS['cert-manager'](ownedBy).needs,
  },
  'external-secrets': {
    rules: [rule('', 'secrets serviceaccounts/token'), rule('external-secrets.io', 'externalsecrets/status')],
    writes: (ownedBy) => [TOKEN, ...CONTROLLERS['external-secrets'](ownedBy).needs],
  },
  reloader: { rules: [rule('apps', 'deployments', 'update patch')], writes: () => CONTROLLERS.reloader().needs },
  velero: { rules: [rule('*', '*', '*')], writes: () => [EXEC, ...CONTROLLERS.velero().needs] },
  'csi-provisioner': {
    rules: [rule('', 'persistentvolumes'), rule('', 'persistentvolumeclaims', 'update patch')],
    writes: () => [patch('persistentvolumeclaims/restored', { metadata: { finalizers: ['example.com/cloning'] } })],
  },
} satisfies Record<string, AddOn>;
