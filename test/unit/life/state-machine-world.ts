import { NAMES, USERS, type Name, type Sender, type Setting, type State, type User } from '../../life/company.ts';
import { KINDS, manifestOf, RELEASE, stateOf, valueAt } from '../../life/manifests.ts';
import type { Answer, Change, Plan, Request, Review, Timing, World } from '../../life/world.ts';
import { account, ApiServer } from './api-server.ts';
import { NAMESPACE, Product, type AdmissionRequest, type UserInfo } from './product.ts';

const MINUTE_MS = 60_000;
/** When observers report that a request was not stored. */
const NOT_STORED_MS = 65_000;

const person = (name: string): UserInfo => ({ username: `${name}@alpha`, groups: ['system:authenticated'] });
const { uid: _uid, ...IMPERSONATED } = account(NAMESPACE, 'argo');
const USER_INFO: Readonly<Record<Sender, UserInfo>> = {
  alice: person('alice'),
  bob: person('bob'),
  carol: person('carol'),
  mallory: person('mallory'),
  pipeline: person('pipeline'),
  argo: account(NAMESPACE, 'argo'),
  impostor: IMPERSONATED,
  operator: account('operators', 'operator'),
};

/** How a review names them if it cannot know their names. */
const GROUPS: Partial<Record<User, readonly string[]>> = {
  alice: ['a deployer of the policy'],
  bob: ['a deployer of the policy'],
  argo: ['a controller that applies it'],
};

const groupOf = (name: Name): string => KINDS[name].apiVersion.split('/').at(-2) ?? '';
const objectName = (name: Name): string => String(valueAt(manifestOf(name, NAMESPACE, {}), 'metadata', 'name'));

/** The real state machine of one node, beside an imitated API server. Its clock moves only in `pass`. */
export class StateMachineWorld implements World {
  /** The two periods differ, so that a rule which takes the wrong one shows. */
  readonly timing: Timing = {
    executionMs: 60 * MINUTE_MS,
    rollbackMs: 80 * MINUTE_MS,
    finishMs: 6 * MINUTE_MS,
    reportMs: 2 * MINUTE_MS + 1_000,
    marginMs: 1_000,
  };
  readonly reasons: NonNullable<World['reasons']> = {
    require: async (pattern) => this.#product.requireReason(pattern),
    takesApproval: async (proposal) => this.#product.takesApproval(proposal),
    give: async (proposal, user, reason) => this.#product.giveReason(proposal, user === 'bob' ? user : 'alice', reason),
  };
  readonly #setting: Setting;
  readonly #product: Product;
  readonly #server: ApiServer;
  /** Each user sends the same probes, and most again after the next act. Attesting them would take most of the time. */
  readonly #attested = new Map<string, ReturnType<Product['attest']>>();
  readonly #notStored: { readonly leaf: number; readonly dueMs: number }[] = [];
  /** Objects that were written around the gate, and whether a finding lists them as they are. */
  readonly #found = new Map<Name, boolean>();
  /** What they were before and after the writes that no finding lists yet. */
  readonly #sides = new Map<Name, Record<'before' | 'after', AdmissionRequest>>();

  constructor(appVersion: number, setting: Setting = {}) {
    this.#setting = setting;
    this.#product = new Product(appVersion, this.timing, setting);
    this.#server = new ApiServer((request) => this.#product.record(request));
  }

  now(): number {
    return this.#product.nowMs;
  }

  async pass(ms: number): Promise<void> {
    const endMs = this.now() + ms;
    this.#reportFindings();
    while ((this.#notStored[0]?.dueMs ?? Infinity) <= endMs) {
      const { leaf, dueMs } = this.#notStored.shift()!;
      this.#product.pass(Math.max(0, dueMs - this.now()));
      this.#product.observe(leaf, undefined);
    }
    this.#product.pass(Math.max(0, endMs - this.now()));
  }

  async read(name: Name): Promise<State | null> {
    const object = this.#server.get(name);
    return object && stateOf(name, object);
  }

  async uid(name: Name): Promise<string | undefined> {
    return this.#server.uid(name);
  }

  async probe(request: Request): Promise<Answer> {
    const version =
      valueAt(this.#server.get(request.name), 'metadata', 'resourceVersion') ?? `before ${this.#server.version}`;
    const { user, ...change } = request;
    const key = JSON.stringify([version, change]);
    const attested =
      this.#attested.get(key) ?? this.#product.attest(this.#server.prepare(change, USER_INFO.mallory).request);
    this.#attested.set(key, attested);
    return this.#product.evaluate(attested, USER_INFO[user]);
  }

  async send(request: Request): Promise<Answer> {
    const write = this.#server.prepare(request, USER_INFO[request.user]);
    const uid = valueAt(write.object ?? this.#server.get(request.name), 'metadata', 'uid') as string;
    const { leaf, ...answer } = this.#product.decide(write.request);
    if (leaf === undefined) return answer;
    this.#server.store(write);
    this.#product.observe(leaf, uid);
    this.#reviseFinding(request, answer);
    return answer;
  }

  async sendUnstored(request: Request): Promise<Answer> {
    const { leaf, ...answer } = this.#product.decide(this.#server.prepare(request, USER_INFO[request.user]).request);
    if (leaf !== undefined) this.#notStored.push({ leaf, dueMs: this.now() + NOT_STORED_MS });
    return answer;
  }

  async autoscale(name: Name, replicas: number): Promise<void> {
    this.#server.autoscale(name, replicas);
  }

  async propose({
    author,
    changes,
    applier,
    notAfterMs,
    helm,
    passes,
    isOfEarlierPlugin,
    reason = '',
  }: Plan): ReturnType<World['propose']> {
    const user = USER_INFO[author];
    const requests = changes.map((change, i) => {
      const isRecreated = changes.slice(0, i).some(({ name }) => name === change.name);
      return this.#server.prepare(change, user, isRecreated ? null : undefined).request;
    });
    const terms = {
      ...(applier && { applier: USER_INFO[applier].username }),
      ...(notAfterMs !== undefined && { notAfterMs }),
      ...(passes && { passesBrakes: passes }),
      ...(helm && { helm: { namespace: NAMESPACE, name: RELEASE, finishMs: this.timing.finishMs } }),
    };
    const tests = helm?.test ? [this.#server.prepare({ name: 'test', to: helm.test }, user, null).request] : [];
    return this.#product.propose(author, requests, isOfEarlierPlugin ? undefined : terms, tests, reason);
  }

  async approve(proposal: number): Promise<Review> {
    this.#reportFindings();
    const { rollbackObjects, users } = this.#product.review(proposal);
    const printed = await this.#product.read(proposal);
    this.#product.approve(proposal);
    return {
      printed,
      rollbacks: NAMES.filter((name) => rollbackObjects.some((title) => title.endsWith(`/${objectName(name)}`))),
      names: (user) =>
        [USER_INFO[user].username, 'anybody', ...(GROUPS[user] ?? [])].some((one) => users.includes(one)),
    };
  }

  async reject(proposal: number): Promise<void> {
    this.#product.reject(proposal);
  }

  async withdraw(proposal: number, author: User): Promise<void> {
    this.#product.withdraw(proposal, author);
  }

  async grantAccess(user: User): Promise<() => Promise<void>> {
    const close = this.#product.grantAccess(user, USER_INFO[user].username);
    return async () => close();
  }

  async breakGlass(change: Change): Promise<boolean> {
    // Its only use closes it.
    if (!this.#product.openBreakGlass('carol', groupOf(change.name), KINDS[change.name].resource)) return false;
    const { isAdmitted } = await this.send({ ...change, user: 'carol' });
    if (!isAdmitted) throw new Error(`break-glass does not admit a change of ${change.name}`);
    return true;
  }

  async openIncident(incident: string, uses: number, widenedTo?: Name): Promise<boolean> {
    const added = widenedTo ? [{ group: groupOf(widenedTo), resource: KINDS[widenedTo].resource }] : [];
    return this.#product.openIncident('carol', incident, uses, added);
  }

  async closeIncident(incident: string): Promise<number> {
    return this.#product.closeIncident('carol', incident);
  }

  /** The state machine cannot tell an outage from a write to etcd. */
  async writeAround(change: Change): Promise<void> {
    const { name } = change;
    const before = this.#found.get(name) === false ? this.#sides.get(name)!.before : this.#server.unchanged(name);
    this.#server.store(this.#server.prepare(change, USER_INFO.carol));
    this.#sides.set(name, { before, after: this.#server.unchanged(name) });
    this.#found.set(name, false);
  }

  async ratify(): Promise<readonly string[]> {
    this.#reportFindings();
    this.#found.clear();
    return this.#product.ratify();
  }

  get hasWeeklyBrakes(): boolean {
    return this.#product.hasWeeklyBrakes;
  }

  async planBrake(periods: readonly (readonly [number, number])[], isElsewhere: boolean): Promise<number> {
    return this.#product.planBrake(isElsewhere ? 'elsewhere' : NAMESPACE, periods);
  }

  async endBrake(id: number, skipsPeriod: boolean): Promise<void> {
    this.#product.endBrake(id, skipsPeriod);
  }

  async removeBob(): Promise<void> {
    this.#product.removeMember('bob');
  }

  async govern(): Promise<void> {
    this.#product.govern(
      [USER_INFO.alice, ...(this.#setting.namesBob ? [USER_INFO.bob] : [])].map(({ username }) => username),
      USER_INFO.operator.username,
      this.#existing().map((name) => this.#server.unchanged(name)),
    );
    this.#attested.clear();
  }

  async ungovern(how?: 'warn'): Promise<void> {
    this.#product.ungovern(how);
  }

  async whoCan(): Promise<readonly User[]> {
    const objects = this.#existing().map((name) => ({
      group: groupOf(name),
      resource: KINDS[name].resource,
      name: objectName(name),
    }));
    const listed = this.#product.whoCan(objects, RELEASE);
    return USERS.filter((user) => user !== 'impostor' && listed.includes(USER_INFO[user].username));
  }

  async isAccepted(name: Name): Promise<boolean> {
    return this.#product.isAccepted(this.#server.unchanged(name));
  }

  #existing(): readonly Name[] {
    return NAMES.filter((name) => this.#server.get(name) !== null);
  }

  #reportFindings(): void {
    const fresh = [...this.#found].flatMap(([name, isListed]) =>
      isListed || this.#server.get(name) === null ? [] : [name],
    );
    if (fresh.length > 0)
      this.#product.reportFinding(
        fresh.map((name) => ({ ...this.#sides.get(name)!, now: this.#server.unchanged(name) })),
        String(this.#server.version),
      );
    for (const name of fresh) this.#found.set(name, true);
  }

  /** An observer takes an object for repaired when votes have replaced it. */
  #reviseFinding({ name, via }: Request, { proposal }: Answer): void {
    const isBypassLeft = /hotfix/.test(
      JSON.stringify(this.#server.get(name) && stateOf(name, this.#server.get(name)!)),
    );
    if (proposal === undefined || via === 'scale' || isBypassLeft || !this.#found.delete(name)) return;
    if (this.#found.size === 0) this.#product.reportFinding([], String(this.#server.version));
  }
}
