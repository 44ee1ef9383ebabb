/** As much of an API server and of its controllers as changes what the gate sees of the company's objects. */
import { isDeepStrictEqual } from 'node:util';
import type { Name } from '../../life/company.ts';
import { KINDS, manifestOf, stateOf, valueAt, withValue, type Manifest } from '../../life/manifests.ts';
import type { Change } from '../../life/world.ts';
import { NAMESPACE, type AdmissionRequest, type UserInfo } from './product.ts';

/** A request on its way to storage. */
export interface Write {
  readonly name: Name;
  readonly object: Manifest | null;
  readonly request: AdmissionRequest;
  readonly isOrphaning?: boolean;
}

export const account = (namespace: string, name: string): UserInfo => ({
  username: `system:serviceaccount:${namespace}:${name}`,
  uid: `uid-of-${name}`,
  groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
});

const controller = (name: string): UserInfo => account('kube-system', name);
const MANAGER: UserInfo = { username: 'system:kube-controller-manager', groups: ['system:authenticated'] };
const TEMPLATE_GENERATION = ['metadata', 'annotations', 'deprecated.daemonset.template.generation'];
const REVISION = ['metadata', 'annotations', 'deployment.kubernetes.io/revision'];
const OWNERS = ['metadata', 'ownerReferences'];

const hasOtherTemplate = (old: Manifest | null, object: Manifest): boolean =>
  !isDeepStrictEqual(valueAt(old, 'spec', 'template'), valueAt(object, 'spec', 'template'));

export class ApiServer {
  /** The resourceVersion of the last write. */
  version = 1;
  readonly #objects = new Map<Name, Manifest>();
  readonly #record: (request: AdmissionRequest) => void;
  #creations = 0;

  /** `record` gets the writes of built-in controllers. */
  constructor(record: (request: AdmissionRequest) => void) {
    this.#record = record;
  }

  get(name: Name): Manifest | null {
    return this.#objects.get(name) ?? null;
  }

  uid(name: Name): string | undefined {
    return valueAt(this.get(name), 'metadata', 'uid') as string | undefined;
  }

  /** An UPDATE that changes nothing, which is how an observer attests what it has read. */
  unchanged(name: Name): AdmissionRequest {
    return this.#request(name, this.get(name), this.get(name), MANAGER);
  }

  /** `old`: the object as it will be by then, if not as it is. */
  prepare({ name, to, via }: Change, user: UserInfo, old = this.get(name)): Write {
    const object = to && this.#completed(name, old, manifestOf(name, NAMESPACE, to, old));
    const request = this.#request(name, old, object, user);
    if (via === 'scale') {
      const scales = { object: scaleOf(object), oldObject: scaleOf(old) };
      const kind = { group: 'autoscaling', version: 'v1', kind: 'Scale' };
      return { name, object, request: { ...request, ...scales, kind, subResource: 'scale' } };
    }
    if (object !== null) return { name, object, request };
    const options = {
      apiVersion: 'meta.k8s.io/v1',
      kind: 'DeleteOptions',
      propagationPolicy: via === 'orphan' ? 'Orphan' : 'Background',
    };
    return { name, object, request: { ...request, options }, isOrphaning: via === 'orphan' };
  }

  /** Stores it, and lets the controllers react. */
  store({ name, object, isOrphaning }: Write): void {
    const old = this.get(name);
    this.#put(name, object);
    if (name === 'web' && object !== null && hasOtherTemplate(old, object)) {
      const revised = withValue(this.get(name), REVISION, String(Number(valueAt(old, ...REVISION) ?? 0) + 1));
      this.#control(name, revised, controller('deployment-controller'), 'status');
    }
    if (name === 'token' && object !== null && old === null) {
      const data = { 'ca.crt': btoa('authority'), namespace: btoa(NAMESPACE), token: btoa(`token-${this.version}`) };
      const named = withValue(
        this.get(name),
        ['metadata', 'annotations', 'kubernetes.io/service-account.uid'],
        'uid-of-default',
      );
      this.#control(name, { ...named, data }, MANAGER);
    }
    this.#collectGarbage(isOrphaning === true);
    this.#claimVolume(name === 'db' && old === null);
  }

  autoscale(name: Name, replicas: number): void {
    const to = { ...stateOf(name, this.get(name)!), replicas };
    const write = this.prepare({ name, to, via: 'scale' }, controller('horizontal-pod-autoscaler'));
    this.#record(write.request);
    this.store(write);
  }

  #collectGarbage(isOrphaning: boolean): void {
    for (const [name, object] of this.#objects) {
      const { owner } = stateOf(name, object);
      if (owner === undefined || owner === this.uid('db')) continue;
      this.#control(
        name,
        isOrphaning ? withValue(object, OWNERS, undefined) : null,
        controller('generic-garbage-collector'),
      );
    }
  }

  #claimVolume(isNew: boolean): void {
    const owner = this.uid('db');
    const user = controller('statefulset-controller');
    if (owner === undefined) return;
    if (isNew && this.get('data') === null)
      this.#control('data', this.prepare({ name: 'data', to: {} }, user).object, user);
    const claim = this.get('data');
    if (claim !== null && valueAt(claim, ...OWNERS) === undefined)
      this.#control('data', manifestOf('data', NAMESPACE, { ...stateOf('data', claim), owner }, claim), user);
  }

  #control(name: Name, object: Manifest | null, user: UserInfo, subResource?: string): void {
    this.#record({ ...this.#request(name, this.get(name), object, user), ...(subResource && { subResource }) });
    this.#put(name, object);
  }

  #put(name: Name, object: Manifest | null): void {
    this.version += 1;
    if (object === null) this.#objects.delete(name);
    else this.#objects.set(name, withValue(object, ['metadata', 'resourceVersion'], String(this.version)));
  }

  /** With what the server adds before it calls validating webhooks. */
  #completed(name: Name, old: Manifest | null, sent: Manifest): Manifest {
    const { kind } = KINDS[name];
    const isNewTemplate = kind === 'DaemonSet' && hasOtherTemplate(old, sent);
    const generation = String(Number(valueAt(old, ...TEMPLATE_GENERATION) ?? 0) + 1);
    const object = isNewTemplate ? withValue(sent, TEMPLATE_GENERATION, generation) : sent;
    if (old !== null) return object;
    const uid = `uid-${(this.#creations += 1)}`;
    const address = `10.0.${(this.#creations >> 8) % 256}.${this.#creations % 256}`;
    const ofJob = { 'batch.kubernetes.io/controller-uid': uid };
    const added: Readonly<Record<string, readonly (readonly [string, unknown])[]>> = {
      PersistentVolumeClaim: [['metadata.finalizers', ['kubernetes.io/pvc-protection']]],
      Job: [
        ['spec.selector.matchLabels', ofJob],
        ['spec.template.metadata.labels', { app: name, ...ofJob }],
      ],
      Service: [
        [
          'metadata.managedFields',
          [{ manager: 'kubectl', operation: 'Update', fieldsV1: { 'f:spec': { 'f:selector': {} } } }],
        ],
        ['spec.clusterIP', address],
        ['spec.clusterIPs', [address]],
      ],
    };
    return (added[kind] ?? []).reduce(
      (result, [path, value]) => withValue(result, path.split('.'), value),
      withValue(object, ['metadata', 'uid'], uid),
    );
  }

  #request(name: Name, oldObject: Manifest | null, object: Manifest | null, userInfo: UserInfo): AdmissionRequest {
    const { apiVersion, kind, resource } = KINDS[name];
    const [version, group = ''] = apiVersion.split('/').toReversed();
    return {
      ...{
        uid: 'review',
        name: valueAt(object ?? oldObject, 'metadata', 'name'),
        namespace: NAMESPACE,
        dryRun: false,
        options: null,
      },
      kind: { group, version, kind },
      resource: { group, version, resource },
      operation: oldObject === null ? 'CREATE' : object === null ? 'DELETE' : 'UPDATE',
      userInfo,
      object,
      oldObject,
    };
  }
}

function scaleOf(object: Manifest | null): Manifest {
  const { name, namespace, uid, resourceVersion } = valueAt(object, 'metadata') as Manifest;
  const spec = { replicas: valueAt(object, 'spec', 'replicas') };
  return { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name, namespace, uid, resourceVersion }, spec };
}
