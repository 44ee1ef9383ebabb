import { mutatorObject, textAt, type MutatorObject } from '../../change/index.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { JsonObject } from '../../types/json.ts';

/** Ended editions matter only for objects that are not judged yet, and for a repair that restores one. */
const endedMax = 100;
const EDITIONS = 'mutators/editions';

/** One content of an object of a mutator, and when it was in force. */
export interface Edition extends MutatorObject {
  readonly uid: string;
  /** Of the object, by the API server's clock. */
  readonly createdMs: number;
  readonly sinceVersion: string;
  /** The time is that of this node. */
  readonly end?: { readonly version: string; readonly atMs: number };
  /** Patterns of the namespaces that were governed when this content first appeared. For all others it is adopted. */
  readonly governed: readonly string[];
}

/** The editions of all mutators, and which of them a vote has accepted. Kept over restarts. */
export class MutatorHistory {
  readonly #local: NodeDatabase['local'];
  #editions: readonly Edition[];

  constructor(local: NodeDatabase['local']) {
    this.#local = local;
    this.#editions = local.json<readonly Edition[]>(EDITIONS) ?? [];
  }

  get editions(): readonly Edition[] {
    return this.#editions;
  }

  get present(): readonly Edition[] {
    return this.#editions.filter(({ end }) => end === undefined);
  }

  saw(resource: string, object: JsonObject, governed: readonly string[], nowMs: number): void {
    const [uid, sinceVersion] = [textAt(object, 'metadata', 'uid'), textAt(object, 'metadata', 'resourceVersion')];
    const content = mutatorObject(resource, object, nativeBackend.sha256);
    if (this.present.some((one) => one.uid === uid && one.hash === content.hash)) return;
    const earlier = this.#editions.find(({ hash }) => hash === content.hash);
    const createdMs = Date.parse(textAt(object, 'metadata', 'creationTimestamp'));
    this.ended(uid, sinceVersion, nowMs);
    this.#save([
      ...this.#editions,
      { ...content, uid, createdMs, sinceVersion, governed: earlier?.governed ?? governed },
    ]);
  }

  ended(uid: string, version: string, atMs: number): void {
    const edition = this.present.find((one) => one.uid === uid);
    if (edition === undefined) return;
    const past = [...this.#editions.filter(({ end }) => end !== undefined), { ...edition, end: { version, atMs } }];
    this.#save([...past.slice(-endedMax), ...this.present.filter((one) => one !== edition)]);
  }

  approve(hash: string): void {
    if (this.#local.text(approvedKey(hash)) === undefined) this.#local.save(approvedKey(hash), 'true');
  }

  /** Ends the approval of the object's present content. */
  async revoke(uid: string): Promise<void> {
    const edition = this.present.find((one) => one.uid === uid);
    if (edition !== undefined) await this.#local.delete(approvedKey(edition.hash));
  }

  /** Patterns of the namespaces for which it is neither approved nor adopted. */
  unapprovedIn({ hash, governed }: Edition): readonly string[] {
    return this.#local.text(approvedKey(hash)) === undefined ? governed : [];
  }

  isAccepted(edition: Edition, namespace: string): boolean {
    return !matchesAnyGlob(this.unapprovedIn(edition), namespace);
  }

  #save(editions: readonly Edition[]): void {
    this.#editions = editions;
    this.#local.save(EDITIONS, JSON.stringify(editions));
  }
}

const approvedKey = (hash: string): string => `mutators/approved/${hash}`;
