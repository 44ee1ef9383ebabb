import { canonicalJson, toHex } from '../../codec/index.ts';
import { at, FORMER_GUARD_VALIDATIONS, GUARD_NAME, GUARD_VALIDATIONS, jsonEqual, textAt } from '../../change/index.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Finding } from '../../modules/findings/types.ts';
import type { OrgId } from '../../types/brand.ts';
import type { JsonObject } from '../../types/json.ts';
import { problemDefaults, type Detector, type Problem } from './detector.ts';
import { progressOf, type WatchProgress } from '../health.ts';
import type { Informer } from '../../kube/informer.ts';

const SUBJECT = 'policy';
/** `install` replaces the guard of an earlier release, which is no finding. */
const EDITIONS = [GUARD_VALIDATIONS, FORMER_GUARD_VALIDATIONS];

interface Deps {
  readonly policies: Informer;
  readonly bindings: Informer;
  readonly org: OrgId;
  readonly latest: () => Finding | undefined;
  /** The policy as this observer first saw it, kept over restarts; empty if it has seen none. */
  readonly expected: () => string;
  readonly expect: (hash: string) => void;
  readonly sha256: Sha256;
}

/**
 * Watches the admission policy that protects the webhook configuration from accidents. The policy is optional. Once an
 * observer has seen it, it expects it unchanged, until a vote accepts another one or none.
 */
export class GuardPolicyDetector implements Detector {
  readonly name = 'guard-policy';
  readonly kinds = ['guard'] as const;
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  readonly isReady = (): boolean => this.#deps.policies.isSynced && this.#deps.bindings.isSynced;
  readonly reported = (): void => undefined;
  readonly progress = (): WatchProgress => progressOf(this.#deps.policies, this.#deps.bindings);
  /** An observer that never saw the policy cannot say that it is unchanged. */
  readonly isSettled = (): boolean => this.#deps.expected() !== '';

  readonly problems = (): readonly Problem[] => {
    const [present = '', ...equivalent] = this.#hashes();
    const latest = this.#deps.latest();
    const ratified =
      latest?.state === 'RATIFIED' ? latest.reports.find(({ org }) => org === this.#deps.org) : undefined;
    if (ratified !== undefined && ratified.value === present && this.#deps.expected() !== present)
      this.#deps.expect(present);
    if (this.#deps.expected() === '' && present !== '') this.#deps.expect(present);
    const expected = this.#deps.expected();
    if (expected === present || equivalent.includes(expected)) return [];
    const detail =
      present === ''
        ? `the admission policy ${GUARD_NAME}, or its binding, is gone: nothing stops a deletion of the webhook configuration`
        : `the admission policy ${GUARD_NAME}, or its binding, is not the one that was seen first`;
    return [{ ...problemDefaults, kind: 'guard', subject: SUBJECT, value: present, detail }];
  };

  /** Hash of both specs, followed by those that they would have in each edition; none unless both exist. */
  #hashes(): readonly string[] {
    const [policy, binding] = [this.#deps.policies, this.#deps.bindings].map((watch) =>
      watch.objects.find((object) => textAt(object, 'metadata', 'name') === GUARD_NAME),
    );
    if (policy === undefined || binding === undefined) return [];
    const spec = (policy['spec'] ?? {}) as JsonObject;
    const isEdition = EDITIONS.some((validations) => jsonEqual(at(spec, 'validations'), validations));
    const specs = [spec, ...(isEdition ? EDITIONS.map((validations) => ({ ...spec, validations })) : [])];
    return specs.map((one) => toHex(this.#deps.sha256(canonicalJson([one, binding['spec'] ?? null]))));
  }
}
