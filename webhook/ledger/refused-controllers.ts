import { builtInOperator } from '../../src/change/index.ts';
import { accountOf } from '../../src/governance/accounts.ts';
import { isRoutineWrite } from '../../src/governance/controllers/refused.ts';
import { hasRole, roleEntry, roleShownBy } from '../../src/governance/controllers/roles.ts';
import { matchedPolicies } from '../../src/governance/match.ts';
import { operatorProblem } from '../../src/governance/operators.ts';
import type { Policy } from '../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../src/ledger/app-version.ts';
import type { AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { ControlPlaneRole, OperatorWrites } from '../../src/types/chain.ts';
import type { ChangeAttributes } from '../../src/types/change.ts';
import type { RefusedController } from '../../src/types/refused-controller.ts';

/** The work queues of Kubernetes retry after 1,000 s at the latest, so a write that stays away longer was given up. */
const FORGET_AFTER_MS = 30 * 60_000;
const REFUSALS_MIN = 3;
/** Of one write, for a user that may be a person without a key: people give up before that, and programs do not. */
const REPETITIONS_MIN = 5;
/** Requesters choose names, so the memory is bounded. The oldest entries go first. */
const USERS_MAX = 32;
const WRITES_MAX = 64;

const PROGRAM =
  /^(system:(?!admin$|anonymous$)|eks:)|\.gserviceaccount\.com$|^[^@]*(controller|operator|scheduler|scaler|provisioner|manager|agent|service)[^@/]*$/i;

/** E-mail addresses, users of an OIDC issuer, and sessions of an AWS role. */
const PERSON = /@(?!.*\.gserviceaccount\.com$)|#|:assumed-role\//;

interface Deps {
  readonly isMember: (user: string) => boolean;
  readonly policies: () => readonly Policy[];
  readonly operators: () => readonly OperatorWrites[];
  readonly now: () => number;
}

interface Refused {
  readonly write: ChangeAttributes;
  readonly count: number;
  readonly lastMs: number;
  /** The number of the user's entries in `operators` then. After a further one, only a new refusal shows a problem. */
  readonly entries: number;
}

/** Finds the controllers that keep being refused. The log cannot tell, because a repeated refusal has no record. */
export class RefusedControllers {
  readonly #deps: Deps;
  readonly #byUser = new Map<string, Map<string, Refused>>();
  /** The users that have reported the status of a HorizontalPodAutoscaler. */
  readonly #autoscalers = new Map<string, true>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call it with each decision of the gate. */
  decided(write: ChangeAttributes, outcome: AdmissionOutcome): void {
    const { user } = write;
    if (roleShownBy(write) === 'autoscaler') putNewest(this.#autoscalers, user, true, USERS_MAX);
    // Voters know what they have rejected. Only a scheduler is still reported then, because no Pod starts without it.
    const isRejected =
      outcome.kind === 'refused' && outcome.code === 'GOVERNANCE_REJECTED' && roleShownBy(write) === undefined;
    if (outcome.kind === 'admitted' || isRejected) this.#byUser.get(user)?.delete(keyOf(write));
    if (outcome.kind !== 'refused' || isRejected || outcome.code === 'GOVERNANCE_BRAKE') return;
    if (!isRoutineWrite(write) || this.#deps.isMember(user)) return;
    const writes = this.#byUser.get(user) ?? new Map<string, Refused>();
    const earlier = writes.get(keyOf(write));
    const count = earlier !== undefined && this.#isRecent(earlier) ? earlier.count + 1 : 1;
    putNewest(
      writes,
      keyOf(write),
      { write, count, lastMs: this.#deps.now(), entries: this.#entriesOf(user) },
      WRITES_MAX,
    );
    putNewest(this.#byUser, user, writes, USERS_MAX);
  }

  /** Without the writes that a vote has freed since. The most refused user comes first. */
  current(): readonly RefusedController[] {
    const policies = this.#deps.policies();
    const found = [...this.#byUser].flatMap(([user, all]) => {
      const open = [...all.values()].filter(
        (one) => this.#isRecent(one) && matchedPolicies(policies, one.write).length > 0,
      );
      const writes = open.map(({ write }) => write);
      const refusals = open.reduce((sum, { count }) => sum + count, 0);
      if (refusals < REFUSALS_MIN || !isLikelyController(user, open)) return [];
      const namespaces = [...new Set(writes.map(({ namespace }) => namespace))].filter((name) => name !== '').sort();
      return [{ user, refusals, namespaces, needs: this.#needOf(user, writes) }];
    });
    return found.sort((a, b) => b.refusals - a.refusals);
  }

  #needOf(user: string, writes: readonly ChangeAttributes[]): RefusedController['needs'] {
    if (accountOf(user) && !writes.some(({ credential }) => credential)) return 'impersonated';
    const canGet = (role: ControlPlaneRole): boolean =>
      !hasRole(this.#deps.operators(), role, user) &&
      (operatorProblem(roleEntry(role, user), APP_VERSION_NEWEST) ?? builtInOperator([roleEntry(role, user)])) ===
        undefined;
    if (writes.some((write) => roleShownBy(write) === 'scheduler') && canGet('scheduler')) return 'scheduler';
    const scales = this.#autoscalers.has(user) && writes.some(({ subresource }) => subresource === 'scale');
    return scales && canGet('autoscaler') ? 'autoscaler' : 'exemption';
  }

  #isRecent({ write, lastMs, entries }: Refused): boolean {
    return this.#deps.now() - lastMs < FORGET_AFTER_MS && this.#entriesOf(write.user) <= entries;
  }

  #entriesOf(user: string): number {
    return this.#deps.operators().filter((one) => one.user === user).length;
  }
}

/** Nobody should be advised to exempt a person. */
function isLikelyController(user: string, refused: readonly Refused[]): boolean {
  if (PERSON.test(user)) return refused.some(({ write }) => roleShownBy(write) !== undefined);
  const isOfProgram = ({ write }: Refused): boolean =>
    write.subresource === 'status' || roleShownBy(write) !== undefined;
  if (PROGRAM.test(user) || refused.some(isOfProgram)) return true;
  return refused.some(({ write, count }) => write.operation !== 'CONNECT' && count >= REPETITIONS_MIN);
}

const keyOf = ({
  operation,
  group,
  resource,
  subresource,
  namespace,
  name,
  generatedName,
  trait,
}: ChangeAttributes): string =>
  [operation, group, resource, subresource, namespace, generatedName ? '' : name, trait].join('/');

function putNewest<V>(map: Map<string, V>, key: string, value: V, sizeMax: number): void {
  map.delete(key);
  map.set(key, value);
  const [oldest = key] = map.keys();
  if (map.size > sizeMax) map.delete(oldest);
}
