import { APP_VERSION_NEWEST } from '../../../../../src/ledger/app-version.ts';
import type { ProposalDetails } from '../../../../../src/modules/proposals/types.ts';
import { FOLLOW_UP_GRANTS, type FollowUpGrant, type Terms } from '../../../../../src/types/grant.ts';
import { alone, changeOf, type TestChain } from '../../../state-machine/test-chain.ts';
import { GovernedObject, type Answer, type Content, type How } from '../results/governed-object.ts';
import { SPEC } from '../results/results.ts';

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;
export const V1 = { image: 'v1' };
export const V2 = { image: 'v2' };
export const HOOK = { image: 'script', hook: 'pre-upgrade' };
/** Besides ann@alpha, who proposes, and who sends a request unless a test names another user. */
export const CI = { user: 'ci' };
export const EDITOR = { user: 'dana' };
export const RELEASE = { release: true } as const;
export const HELM = { ...RELEASE, helm: { namespace: 'prod-web', name: 'shop', finishMs: 15 * MINUTE_MS } };
export const ONE_COMPANY = { isOneCompany: true };
export const NEEDS_VOTES = 'needs votes';

export type Step = readonly [object: GovernedObject, wanted: Content | null];
/** With the old object that the proposer states; by default the real one. */
export type StatedStep = readonly [...Step, stated?: Content | null];
export type FollowUps = Partial<Record<FollowUpGrant, Step>>;

interface Options {
  /** Replaces fields of the policy. */
  readonly spec?: object;
  readonly appVersion?: number;
  readonly chain?: TestChain;
  /** Default: four companies. */
  readonly isOneCompany?: boolean;
  /** Of the names of all objects. */
  readonly prefix?: string;
}

/** The grant that admitted a request, or why it was refused. */
function outcomeOf({ isAdmitted, grant, code }: Answer): string {
  if (isAdmitted) return grant?.name ?? 'apply';
  return /_(VOTES_REQUIRED|AUTHOR_UNKNOWN|BODIES_MISSING)$/.test(code) ? NEEDS_VOTES : code;
}

/** The objects of one application, beside a chain. None exists at first. */
export class Shop {
  readonly chain: TestChain;
  readonly objects: GovernedObject[] = [];
  readonly web: GovernedObject;
  readonly settings: GovernedObject;
  readonly firewall: GovernedObject;
  readonly database: GovernedObject;
  readonly migration: GovernedObject;
  readonly probe: GovernedObject;
  readonly cleanup: GovernedObject;
  /** Of the next proposals. */
  source: string | undefined;
  readonly bodies = new Map<number, ProposalDetails>();

  constructor({ spec, appVersion = APP_VERSION_NEWEST, chain, prefix = '', isOneCompany = false }: Options = {}) {
    const require = isOneCompany ? { approvals: 1, excludeAuthor: 'person' } : SPEC.require;
    const policies = [{ name: 'production', spec: { ...SPEC, require, ...spec } }];
    this.chain = chain ?? alone({ appVersion, policies, ...(isOneCompany && { orgs: ['alpha'] }) }).ready();
    const add = (group: string, resource: string, name: string): GovernedObject => {
      const object = new GovernedObject({ chain: this.chain, kind: { group, resource }, name: prefix + name });
      this.objects.push(object);
      return object;
    };
    this.web = add('apps', 'deployments', 'web');
    this.settings = add('', 'configmaps', 'settings');
    this.firewall = add('networking.k8s.io', 'networkpolicies', 'firewall');
    this.database = add('shop.example', 'databases', 'database');
    this.migration = add('batch', 'jobs', 'migration');
    this.probe = add('batch', 'jobs', 'probe');
    this.cleanup = add('batch', 'jobs', 'cleanup');
  }

  /** The number of the proposal, or the code of its refusal. */
  propose(steps: readonly StatedStep[], terms?: Terms, later: FollowUps = {}): number | string {
    const { chain } = this;
    const attested = ([object, wanted, stated = object.live]: StatedStep) => object.change(stated, wanted);
    const followUps = FOLLOW_UP_GRANTS.flatMap((grant) =>
      later[grant] ? chain.details([attested(later[grant])]).changes.map((one) => ({ ...one, grant })) : [],
    );
    const body = { ...(terms && { terms }), ...(followUps.length > 0 && { followUps }) };
    const changes = steps.map(attested);
    const verdict = chain.propose('alpha', changes, { body, ...(this.source && { source: { url: this.source } }) });
    if (verdict !== 'DONE OK') return verdict;
    const { id } = chain.app.liveProposals().at(-1)!;
    this.bodies.set(id, { ...chain.details(changes), ...body });
    return id;
  }

  approve(steps: readonly StatedStep[], terms?: Terms, later?: FollowUps): number {
    const id = this.propose(steps, terms, later);
    if (typeof id === 'string') throw new Error(id);
    return this.web.approve(id);
  }

  /** Approved, and applied by the applier or else the proposer. */
  release(steps: readonly Step[], terms?: Terms, later?: FollowUps): number {
    const id = this.approve(steps, terms, later);
    for (const [object, wanted] of steps) {
      const outcome = this.ask(object, wanted, { user: terms?.applier ?? 'ann@alpha' });
      if (outcome !== 'apply') throw new Error(`${object.name}: ${outcome}`);
    }
    return id;
  }

  ask(object: GovernedObject, wanted: Content | null, how?: How): string {
    return outcomeOf(object.request(wanted, how));
  }

  /** Helm creates the Secret of a revision. */
  requestSecret(
    { user = 'ann@alpha', hasToken }: How = {},
    release = 'shop',
    secretType = 'helm.sh/release.v1',
  ): Answer {
    const name = `sh.helm.release.v1.${release}.v${this.chain.blocks.length}`;
    const secret = { operation: 'CREATE', group: '', resource: 'secrets', name, secretType, user } as const;
    const { result } = this.chain.review(changeOf(name, { ...secret, ...(hasToken && { credential: 'token' }) }));
    return { ...result, isAdmitted: result.decision === 'ADMITTED' };
  }

  store(...request: Parameters<Shop['requestSecret']>): string {
    return outcomeOf(this.requestSecret(...request));
  }

  /** Observers first report what was never stored. */
  pass(ms: number): void {
    for (const object of this.objects) object.report();
    this.chain.advance(ms).block();
  }
}

/** A shop in which `web` is approved as V1. */
export function running(options?: Options): Shop {
  const shop = new Shop(options);
  shop.release([[shop.web, V1]]);
  return shop;
}
