// The log has no values of what was written to an object before a policy was about it. Such a record would excuse any
// content that an observer finds after a restart. So the observer remembers the object when it first sees it, and
// later compares with that.

import { revisionOf } from '../../kube/resource-version.ts';
import type { RecordReader } from './record-reader.ts';
import type { AcceptedContents } from '../drift/accepted-contents.ts';
import type { AdmittedRecord } from '../drift/admitted-record.ts';
import { judge, type JudgeDeps, type Judgement } from '../drift/judge.ts';
import { followsFromSnapshot } from '../drift/listed-versions.ts';
import type { ObjectName, ObjectVersion, TrackedObject } from '../drift/tracked-object.ts';

type Records = Pick<RecordReader, 'lacksValues' | 'isConcerned'>;

export class UnkeptValues {
  readonly #records: Records;
  readonly #contents: AcceptedContents;

  constructor(records: Records, contents: AcceptedContents) {
    this.#records = records;
    this.#contents = contents;
  }

  /** Judges a version that this process sees first, and that no record could be compared with. Throws what `judge` throws. */
  async judge(deps: JudgeDeps, tracked: TrackedObject, version: ObjectVersion): Promise<Judgement> {
    const { uid, name } = tracked;
    if (!this.#records.isConcerned(name)) return 'uncompared';
    const informed = this.withoutSeen(deps, tracked);
    const judgement = informed === deps ? 'uncompared' : await judge(informed, tracked, version);
    if (judgement === 'uncompared') this.#contents.save(uid, version);
    if (judgement !== 'no-record' && judgement !== 'other-content') return judgement;
    const before = version.isNew ? undefined : this.#contents.acceptedBefore(uid, version, deps.acceptedThrough(uid));
    return before && (await followsFromSnapshot(informed, tracked, version, before)) ? 'derived' : judgement;
  }

  /** Leaves out the records without values whose result this observer has already seen. They cannot have made a later version. */
  withoutSeen<D extends JudgeDeps>(deps: D, { uid }: TrackedObject): D {
    const seen = this.#contents.revisionOf(uid);
    if (seen === undefined) return deps;
    const all = this.#records;
    async function* records(name: ObjectName): AsyncGenerator<AdmittedRecord | null, void> {
      for await (const record of deps.records(name)) {
        const write = record?.attestation.attributes;
        const isSeen = write?.uid === uid && (revisionOf(write.resourceVersion) ?? -1n) < (seen as bigint);
        if (record === null || !isSeen || !all.lacksValues(record)) yield record;
      }
    }
    return { ...deps, records };
  }
}
