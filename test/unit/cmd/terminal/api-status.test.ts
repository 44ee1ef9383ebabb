/** The texts are those of kubectl and kube-apiserver 1.36, except for the gate's own refusal. */
import { describe, expect, it } from 'vitest';
import {
  failedWith,
  ifPermitted,
  ifReadable,
  statusIn,
  webhookFailureIn,
} from '../../../../src/review/cluster/api-status.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';

const UNLISTED =
  'Error from server (Forbidden): secrets is forbidden: User "eve" cannot list resource "secrets" in API group "" in the namespace "default"\nError from server (Forbidden): roles.rbac.authorization.k8s.io is forbidden: User "eve" cannot list resource "roles" in API group "rbac.authorization.k8s.io" in the namespace "default"';
const HOOK_DOWN =
  'Error from server (InternalError): error when creating "12.json": Internal error occurred: failed calling webhook "a.gate.kubectl-chain.dev": failed to call webhook: Post "https://none.default.svc:443/?timeout=10s": service "none" not found';
const REFUSED =
  'Error from server (Forbidden): admission webhook "a.gate.kubectl-chain.dev" denied the request: not recorded (NO_QUORUM).';

const failure = (reason: string): ChainError => new ChainError('CLI_KUBECTL', { command: 'get', reason });

describe("the Status in kubectl's text", () => {
  it.each([
    [
      'Error from server (AlreadyExists): error when creating "2.json": configmaps "a" already exists',
      ['AlreadyExists'],
      [],
    ],
    [
      'Error from server (Conflict): error when replacing "3.json": Operation cannot be fulfilled on configmaps "a": the object has been modified; please apply your changes to the latest version and try again',
      ['Conflict'],
      ['stale', 'replace-conflict'],
    ],
    [
      'error: Operation cannot be fulfilled on configmaps "a": the object has been modified; please apply your changes to the latest version and try again',
      [],
      ['stale'],
    ],
    ['The ConfigMap "A_" is invalid: metadata.name: Invalid value: "A_"', [], ['invalid']],
    ['Error from server (NotFound): configmaps "b" not found', ['NotFound'], []],
    ['Error from server (NotFound): the server could not find the requested resource', ['NotFound'], ['unknown-path']],
    ['Error from server (NotFound): namespaces "none" not found', ['NotFound'], ['unknown-namespace']],
    [
      'Error from server (Forbidden): configmaps is forbidden: User "eve" cannot create resource "configmaps" in API group "" in the namespace "default"',
      ['Forbidden'],
      ['rbac-denied', 'may-not-create'],
    ],
    ['error: no objects passed to patch', [], ['no-objects']],
    [
      'The Service "t" is invalid: spec.ports[0].nodePort: Invalid value: 30001: provided port is already allocated',
      [],
      ['invalid', 'port-allocated'],
    ],
    [
      'error: failed to create configmap: Internal error occurred: failed calling webhook "a.gate.kubectl-chain.dev": failed to call webhook: Post "https://none.default.svc:443/?timeout=10s": service "none" not found',
      [],
      ['hook-down', 'gate-hook-down'],
    ],
  ])('of %s', (text, reasons, causes) => {
    expect(statusIn(text)).toMatchObject({ reasons, causes, codes: [] });
  });

  it('has each resource that the user may not list', () => {
    expect(statusIn(UNLISTED).unlisted).toEqual([
      { group: '', resource: 'secrets' },
      { group: 'rbac.authorization.k8s.io', resource: 'roles' },
    ]);
  });

  it("has the gate's code, and the webhook that refused, whatever that webhook writes", () => {
    const status = statusIn(`${REFUSED} admission webhook "other" denied the request`);
    expect(status).toMatchObject({ codes: ['NO_QUORUM'], deniedBy: 'a.gate.kubectl-chain.dev' });
  });

  it("says why a webhook's call failed without its URL", () => {
    expect(webhookFailureIn(HOOK_DOWN)).toBe('failed to call webhook: service "none" not found');
  });
});

describe('a failure', () => {
  it('is recognised by its reason, code or cause, but only if it comes from kubectl', () => {
    expect(failedWith(failure(REFUSED), 'Forbidden')).toBe(true);
    expect(failedWith(failure(REFUSED), 'hook-down', 'NO_QUORUM')).toBe(true);
    expect(failedWith(failure(HOOK_DOWN), 'hook-down', 'NO_QUORUM')).toBe(true);
    expect(failedWith(failure(HOOK_DOWN), 'Forbidden', 'NotFound')).toBe(false);
    expect(failedWith(new Error(REFUSED), 'Forbidden')).toBe(false);
  });

  it('is passed over only by those who asked for that', async () => {
    await expect(ifPermitted(Promise.reject(failure(UNLISTED)))).resolves.toBeUndefined();
    await expect(ifPermitted(Promise.reject(failure(HOOK_DOWN)))).rejects.toThrow('failed calling webhook');
    await expect(ifReadable(Promise.reject(failure(HOOK_DOWN)))).resolves.toBeUndefined();
    await expect(ifReadable(Promise.reject(new Error('a bug')))).rejects.toThrow('a bug');
  });
});
