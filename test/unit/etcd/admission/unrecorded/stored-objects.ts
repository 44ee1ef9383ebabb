import { expect } from 'vitest';
import { BUILT_IN, pluralOf } from '../../../../../src/etcd/admission/keys.ts';
import { groupOf } from '../../../../../src/etcd/admission/stored-object.ts';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf, Signer, withMetadata } from '../signer.ts';

export const RBAC = 'rbac.authorization.k8s.io';
export const TERMINATING = { deletionTimestamp: '2025-10-09T09:00:00Z' };
const NAMESPACES = ['shop', 'default', 'kube-system', 'kube-public'].map((name) => objectOf('v1', 'Namespace', name));
export let signer: Signer;

/** Its policy governs every object. */
export async function startSigner(options?: Parameters<typeof Signer.start>[1]): Promise<void> {
  signer = await Signer.start([{ match: [{ resources: [{ group: '*', resource: '*' }] }] }], options);
  store(...NAMESPACES);
}

export function pathOf({ apiVersion, kind, metadata }: Plain): string {
  const builtIn = BUILT_IN.entries().find(([, resource]) => resource.kind === kind)?.[0];
  const folder = builtIn ?? `${groupOf(apiVersion)}/${pluralOf(kind)}`;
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
export const [FREE, NEEDS_RECORD] = [/^free$/, /no admitted record/];
export const [passes, needsRecord] = [expecting(FREE), expecting(NEEDS_RECORD)];

type Case = readonly [verdict: RegExp, write: Plain, ...stored: readonly Plain[]];

/**
 * Each case starts with a store that has the namespaces, the `common` objects, the object that the case deletes, and its own objects. Of two objects
 * with one key, the later one counts.
 */
export async function expectVerdicts(common: readonly Plain[], cases: Readonly<Record<string, Case>>): Promise<void> {
  for (const [index, [what, [verdict, write, ...stored]]] of Object.entries(cases).entries()) {
    const deleted: Plain | undefined = write['deleted'];
    signer.clear();
    // A signer remembers a CRD by its revision, so each case has another one.
    for (const object of [...NAMESPACES, ...common, ...(deleted ? [deleted] : []), ...stored])
      signer.has(pathOf(object), object, index + 1);
    expect.soft(await signer.verdict(pathOf(deleted ?? write), deleted ? null : write), what).toMatch(verdict);
  }
}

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
