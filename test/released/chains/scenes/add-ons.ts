import type { ChangeAttributes } from '../../../../src/types/change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { policyFor, type Recorder, type Scene } from '../recorder.ts';

const OPERATOR = 'system:serviceaccount:ops:operator';
const MUTATORS = { group: 'admissionregistration.k8s.io', resource: 'mutatingwebhookconfigurations' };

function govern(chain: Recorder, mutator: string): string {
  const name = chain.fresh('governed');
  const spec = policyFor(name, {
    match: [{ namespaces: [name] }, { resources: [MUTATORS], names: [mutator] }],
    exclude: [
      { traits: ['status-report', 'harmless-mutator'] },
      { resources: [{ group: '*', resource: '*' }], users: [OPERATOR], rights: ['objects'], credentials: ['token'] },
    ],
  });
  chain.decide({ type: 'policy-put', name, spec, replaces: null });
  return name;
}

function addOns(chain: Recorder): void {
  const mutator = { ...MUTATORS, namespace: '', name: chain.fresh('injector') };
  const namespace = govern(chain, mutator.name);
  const withToken = { user: OPERATOR, credential: 'token' } as const;
  const requests: readonly (readonly [Partial<ChangeAttributes>, 'ADMITTED' | 'REFUSED'])[] = [
    [{ subresource: 'status', trait: 'status-report' }, 'ADMITTED'],
    [{ subresource: 'status' }, 'REFUSED'],
    [withToken, 'ADMITTED'],
    [{ user: OPERATOR }, 'REFUSED'],
    [{ ...withToken, group: 'rbac.authorization.k8s.io', resource: 'roles' }, 'REFUSED'],
    [{ ...mutator, trait: 'harmless-mutator' }, 'ADMITTED'],
  ];
  for (const [attributes, decision] of requests) chain.request(chain.change({ namespace, ...attributes }), decision);

  const change = chain.change(mutator);
  chain.approve(chain.request(change, 'REFUSED').proposal);
  govern(chain, mutator.name);
  chain.request(change, 'ADMITTED');
}

export const ADD_ONS: readonly Scene[] = [
  { name: 'status reports, controllers and mutators', since: SINCE_VERSION.addOns, play: addOns },
];
