import type { NodeDatabase } from '../../db/index.ts';
import { FINDINGS_OPEN_MAX } from '../../schema/limits.ts';

const STORED_NAME = 'findings/witnessed';

/**
 * The findings whose problem this node has seen itself, also in an earlier process. One report closes a finding of a company with replicas, and a replica
 * that never saw the problem cannot tell a repair from its own blindness.
 */
export class WitnessedFindings {
  readonly #local: Pick<NodeDatabase['local'], 'json' | 'save'>;
  #keys: readonly string[];

  constructor(local: Pick<NodeDatabase['local'], 'json' | 'save'>) {
    this.#local = local;
    this.#keys = local.json<readonly string[]>(STORED_NAME) ?? [];
  }

  has(key: string): boolean {
    return this.#keys.includes(key);
  }

  add(key: string): void {
    if (this.has(key)) return;
    this.#keys = [...this.#keys, key].slice(-2 * FINDINGS_OPEN_MAX);
    this.#local.save(STORED_NAME, JSON.stringify(this.#keys));
  }
}
