import { expect } from 'vitest';
import { BUILT_IN } from '../../../../../src/etcd/admission/keys.ts';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf, Signer, withMetadata } from '../signer.ts';

export const RBAC = 'rbac.authorization.k8s.io';
export let signer: Signer;

/** Its policy governs every object. */
export async function startSigner(): Promise<void> {
  signer = await Signer.start([{ match: [{ resources: [{ group: '*', resource: '*' }] }] }]);
  store(...['shop', 'default', 'kube-system'].map((name) => objectOf('v1', 'Namespace', name)));
}

export function pathOf({ kind, metadata }: Plain): string {
  const folder = BUILT_IN.entries().find(([, resource]) => resource.kind === kind)?.[0];
  return [folder, metadata.namespace, metadata.name].filter(Boolean).join('/');
}

export function store(...objects: readonly Plain[]): void {
  for (const object of objects) signer.has(pathOf(object), object);
}

export const deletionOf = (deleted: Plain): Plain => ({ deleted });
export const expecting =
  (verdict: RegExp) =>
  async (...writes: readonly Plain[]): Promise<void> => {
    for (const write of writes) {
      const found = await signer.verdict(pathOf(write['deleted'] ?? write), write['deleted'] ? null : write);
      expect.soft(found, JSON.stringify(write)).toMatch(verdict);
    }
  };
export const [passes, needsRecord] = [expecting(/^free$/), expecting(/no admitted record/)];

export const owned = (object: Plain, { apiVersion, kind, metadata: { name, uid } }: Plain): Plain =>
  withMetadata(object, { ownerReferences: [{ apiVersion, kind, name, uid, controller: true }] });
export const labels = { app: 'web' };
export const templateOf = (image: string) => ({ metadata: { labels }, spec: { containers: [{ name: 'web', image }] } });
export const workload = (kind: string, more: Plain = {}): Plain =>
  objectOf('apps/v1', kind, 'shop/web', {
    spec: { replicas: 1, selector: { matchLabels: labels }, template: templateOf('web:1'), ...more },
  });
export const pod = objectOf('v1', 'Pod', 'shop/web-0', templateOf('web:1'));
export const node = objectOf('v1', 'Node', 'n', {
  metadata: { labels: { pool: 'a' } },
  spec: {},
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});
export const claim = objectOf('v1', 'PersistentVolumeClaim', 'shop/data-web-0', { spec: {} });
