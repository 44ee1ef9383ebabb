import { isObservedOnly } from '../../change/index.ts';
import type { NodeDatabase } from '../../db/index.ts';
import { governsObject } from '../../governance/governed-object.ts';
import type { Policy } from '../../governance/policy.ts';
import { backgroundSlicer } from '../../time-slicer.ts';
import type { ClusterId } from '../../types/brand.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Leaf } from '../../types/leaf.ts';
import { payloadOf, recordAt } from '../../views/stored-leaf.ts';
import { nameKey, type ObjectName } from '../drift/tracked-object.ts';

export interface LoggedObject extends ObjectName {
  /** Empty for an object of a baseline, which names none. */
  readonly uid: string;
  /** Of the last block that shows that it exists. */
  readonly height: number;
}

interface Deps {
  readonly cluster: ClusterId;
  readonly store: Pick<NodeDatabase, 'readLeaf'>;
  readonly policies: () => readonly Policy[];
  /** Among this many observers, at least one is honest. */
  readonly needed: () => number;
}

/**
 * The governed objects that exist according to a part of the log. An admitted creation proves nothing, because a quota or another webhook may have
 * refused it afterwards. So an object counts if it was updated, or if observers have seen it: stored, in a baseline, or in a finding.
 */
export class LoggedObjects {
  readonly #deps: Deps;
  /** By uid, or by name if they have none. */
  readonly #objects = new Map<string, LoggedObject>();
  /** Approved creations, by leaf. Observers report on no others that they were stored. */
  readonly #created = new Map<number, ChangeAttributes>();
  /** The observers who have seen an object, until they are enough. */
  readonly #witnesses = new Map<string, Set<string>>();
  #next: number;

  constructor(deps: Deps, fromLeaf: number) {
    this.#deps = deps;
    this.#next = fromLeaf;
  }

  /** Continues where the last call ended. */
  async readTo(logSize: number): Promise<readonly LoggedObject[]> {
    const yieldIfDue = backgroundSlicer();
    for (; this.#next < logSize; this.#next += 1) {
      await yieldIfDue();
      const record = recordAt(this.#deps.store, this.#next);
      if (record !== undefined) this.#read(record, this.#next);
    }
    return [...this.#objects.values()];
  }

  #read(record: Leaf, leaf: number): void {
    const { height, result } = record;
    const payload = payloadOf(record);
    if (payload.kind === 'mutation' && result.decision === 'ADMITTED') {
      const { attributes } = payload.attestation;
      if (attributes.cluster !== this.#deps.cluster || attributes.subresource !== '') return;
      if (attributes.operation === 'CREATE' && result.proposal !== null) this.#created.set(leaf, attributes);
      if (attributes.operation === 'UPDATE') this.#add(attributes, height);
      if (attributes.operation === 'DELETE')
        for (const key of [attributes.uid, nameKey(attributes)]) this.#objects.delete(key);
    }
    if (!('cluster' in payload) || payload.cluster !== this.#deps.cluster || result.decision !== 'DONE') return;
    if (payload.kind === 'baseline-report')
      for (const object of payload.objects) this.#seen({ ...object, uid: '' }, payload.node, height);
    if (payload.kind === 'finding' && payload.finding === 'unattributed')
      for (const object of payload.objects) if (object.reason !== 'deleted') this.#seen(object, payload.node, height);
    if (payload.kind === 'observation')
      for (const { decision, persisted } of payload.results) {
        const created = this.#created.get(decision);
        if (created && persisted && this.#seen(created, payload.node, height)) this.#created.delete(decision);
      }
  }

  /** Returns whether enough observers have seen it now. */
  #seen(object: Omit<LoggedObject, 'height'>, node: string, height: number): boolean {
    const key = object.uid || nameKey(object);
    const witnesses = (this.#witnesses.get(key) ?? new Set<string>()).add(node);
    this.#witnesses.set(key, witnesses);
    if (witnesses.size < this.#deps.needed()) return false;
    this.#witnesses.delete(key);
    this.#add(object, height);
    return true;
  }

  #add({ group, resource, namespace, name, uid }: Omit<LoggedObject, 'height'>, height: number): void {
    const object = { group, resource, namespace, name, uid, height };
    // Before its present policy, it may have been deleted without a record. The baseline of that policy names it if it was still there.
    const isGoverned = this.#deps
      .policies()
      .some(
        ({ spec, sinceHeight = 0 }) =>
          sinceHeight <= height && governsObject(spec, { ...object, cluster: this.#deps.cluster }),
      );
    if (!isGoverned || isObservedOnly(group)) return;
    this.#objects.delete(nameKey(object));
    this.#objects.set(uid || nameKey(object), object);
  }
}
