/** All that the life knows of the product's internals: what its webhook, its observer and its plugin would send and read. */
import { userOf } from '../../../src/review/cluster/rbac.ts';
import { heldRights as rightsInReview } from '../../../src/review/rights/held.ts';
import type { GrantLine } from '../../../src/review/rights/lines.ts';
import { describeRights } from '../../../src/review/rights/rows.ts';
import { heldRights } from '../../../src/review/who-can/approval-rights.ts';
import {
  attest,
  classOf,
  deriveClusterKeys,
  EXCLUSIONS,
  ownersOf,
  type AttestContext,
} from '../../../src/change/index.ts';
import { decodeRequest } from '../../../src/change/review.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { deployersOf } from '../../../src/governance/deployers/entries.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import { isLive } from '../../../src/governance/transitions.ts';
import { at, listAt } from '../../../src/change/json.ts';
import { USUAL_RESOURCES } from '../../../src/governance/emergency.ts';
import { stateDocument } from '../../../src/replica/state-document.ts';
import { breakGlassKey } from '../../../src/modules/emergency/state-keys.ts';
import { nextPeriod } from '../../../src/modules/emergency/brake-periods.ts';
import { PLANNED_BRAKES_KEY } from '../../../src/modules/emergency/state-keys.ts';
import type { Period } from '../../../src/modules/emergency/types.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import type { ApiResource } from '../../../src/kube/discovery.ts';
import { mixesOperations } from '../../../src/modules/admission/grants/list.ts';
import { isFormOf, acceptedState } from '../../../src/modules/admission/results/accepted-state.ts';
import { objectStateOf } from '../../../src/modules/admission/results/reviewed-base.ts';
import { factsHash, factsOf } from '../../../src/modules/findings/finding-facts.ts';
import type { FoundObject } from '../../../src/modules/findings/types.ts';
import { configProposal } from '../../../src/modules/proposals/config-proposal.ts';
import type { ProposalDetails, ProposedChange } from '../../../src/modules/proposals/types.ts';
import { attestStored } from '../../../src/observer/baseline/attested-content.ts';
import { committedDocuments } from '../../../src/replica/state-document.ts';
import type { OrgId, ValidatorId } from '../../../src/types/brand.ts';
import type { AttestedContent } from '../../../src/types/change.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import type { Terms } from '../../../src/types/grant.ts';
import type { Json, JsonObject } from '../../../src/types/json.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import type { Setting } from '../../life/company.ts';
import { GOOD_REASON } from '../../life/reasons.ts';
import type { Answer, Timing } from '../../life/world.ts';
import { storedPolicy } from '../governance/stored-policy.ts';
import { GRANT } from '../modules/access/grants.ts';
import { SPOOL, spooled } from '../modules/admission/spools.ts';
import { baselineReport } from '../modules/baselines/reports.ts';
import { newestProposal } from '../modules/committee/company.ts';
import { findingAt, findingBy, openAt } from '../modules/findings/findings.ts';

import { CLUSTER, hashOf, notPersisted, persisted, sha256, type TestChain } from '../state-machine/test-chain.ts';
import { Committee } from './committee.ts';
import { Voter } from './voter.ts';

export const NAMESPACE = 'shop';
const ORG = 'alpha' as OrgId;
const NODE = 'alpha' as ValidatorId;
const { hmacSha256 } = nativeBackend;
const keys = deriveClusterKeys(new Uint8Array(32).fill(7), sha256, hmacSha256);

/** The `request` of an AdmissionReview. */
export type AdmissionRequest = Readonly<Record<string, unknown>>;

export interface UserInfo {
  readonly username: string;
  /** Impersonation by a name gives none. */
  readonly uid?: string;
  readonly groups: readonly string[];
}

export interface Decision extends Answer {
  /** Absent if the log has no decision, as for the write of a built-in controller. */
  readonly leaf?: number;
}

/** The rows of a review. `objects`: titles that end with `NAMESPACE/NAME`. */
export interface Rows {
  readonly rollbackObjects: readonly string[];
  /** All that they say about who may act. */
  readonly users: string;
}

export class Product {
  readonly #committee: Committee;
  readonly #setting: Setting;
  readonly #chain: TestChain;
  readonly #voter: Voter;
  readonly #timing: Timing;
  readonly #bodies = new Map<number, ProposalDetails>();
  #context: AttestContext;
  #sequence = 0;
  #episodes = 0;

  constructor(appVersion: number, timing: Timing, setting: Setting) {
    this.#committee = new Committee(appVersion, setting.isShared === true);
    this.#chain = this.#committee.chain;
    this.#setting = setting;
    this.#voter = new Voter(this.#chain);
    this.#timing = timing;
    this.#context = { cluster: CLUSTER, keys, sha256, hmacSha256, appVersion, policies: [] };
  }

  get nowMs(): number {
    return this.#chain.nowMs;
  }

  /** As a node's ticker, it makes a block only if a transition is due. */
  pass(ms: number): void {
    const chain = this.#chain.advance(ms);
    if ((chain.app.nextDue()?.dueMs ?? Infinity) <= chain.nowMs) chain.block();
  }

  // --- the webhook

  /** It holds until the object or the policies change. */
  attest(request: AdmissionRequest): ProposedChange {
    const { attestation, body } = attest(decodeRequest(request as Json), this.#context);
    const { admissionUid: _admissionUid, ...change } = attestation;
    this.#voter.keep(change.bodyHash, body);
    return { ...change, keyId: hashOf('cluster key') };
  }

  /** As for a dry run of this user. No digest depends on the user. */
  evaluate(change: ProposedChange, { username: user, groups, uid }: UserInfo): Answer {
    const attributes = {
      ...change.attributes,
      user,
      groups,
      ...(uid !== undefined && { credential: 'token' as const }),
    };
    const answer = this.#chain.app.evaluate({ ...change, attributes });
    if (answer.kind === 'approved') return { isAdmitted: true, proposal: answer.grant?.proposal ?? answer.proposal };
    return { isAdmitted: answer.kind !== 'needs-votes' && answer.kind !== 'braked' };
  }

  decide(request: AdmissionRequest): Decision {
    const change = this.attest(request);
    const { leaf, result } = this.#chain.review(change);
    const proposal = result.grant?.proposal ?? result.proposal;
    if (result.decision === 'ADMITTED') return { isAdmitted: true, leaf, ...(proposal !== null && { proposal }) };
    if (result.code !== 'GOVERNANCE_VOTES_REQUIRED' || proposal === null) return { isAdmitted: false };
    this.#bodies.set(proposal, this.#chain.details([change]));
    return { isAdmitted: false, proposal };
  }

  /** The write of a built-in controller, which the API server does not send to the gate. */
  record(request: AdmissionRequest): void {
    const review = decodeRequest(request as Json);
    const kind = classOf(review, EXCLUSIONS);
    if (kind === 'gate') throw new Error(`no exclusion covers ${review.user} on ${review.resource}`);
    if (kind === 'none') return;
    const { attributes, commitment } = attest(review, { ...this.#context, appVersion: 1, policies: [] }).attestation;
    const { next = 0, hash = '' } = this.#chain.app.spoolHead(NODE, SPOOL) ?? {};
    this.#submit(spooled(next, hash, [{ attributes, commitment, owners: ownersOf(review), receivedMs: this.nowMs }]));
  }

  // --- the observer

  /** `uid`: that of the stored object; undefined if nothing was stored. */
  observe(leaf: number, uid: string | undefined): void {
    this.#chain.observe(NODE, [uid === undefined ? notPersisted(leaf) : persisted(leaf, uid)]);
  }

  /** Each version is an UPDATE of an object that changes nothing. No objects: all that the finding lists is repaired. */
  reportFinding(
    objects: readonly Record<'before' | 'after' | 'now', AdmissionRequest>[],
    throughVersion: string,
  ): void {
    const isOpen = openAt(this.#chain).length > 0;
    if (!isOpen && objects.length === 0) return;
    if (!isOpen) this.#episodes += 1;
    const found = objects.map(({ before, after, now: request }): FoundObject => {
      const { group, resource, namespace, name, uid, resourceVersion } = this.attest(request).attributes;
      const content = this.#contentOf(request);
      return {
        group,
        resource,
        namespace,
        name,
        uid,
        resourceVersion,
        reason: 'other-content',
        ...(content && { content }),
        ...(this.#context.appVersion >= SINCE_VERSION.incidents && {
          snapshots: { before: this.attest(before).bodyHash, after: this.attest(after).bodyHash },
        }),
      };
    });
    const report = {
      finding: 'unattributed',
      subject: 'objects',
      episode: this.#episodes,
      sequence: (this.#sequence += 1),
    } as const;
    this.#submit(
      findingBy(NODE, {
        ...report,
        holds: found.length > 0,
        objects: found,
        objectCount: found.length,
        throughVersion,
      }),
    );
  }

  #contentOf(request: AdmissionRequest): AttestedContent | undefined {
    const resource = {
      ...(request['resource'] as object),
      ...(request['kind'] as object),
      namespaced: true,
    } as ApiResource;
    return attestStored({ resource, object: request['object'] as JsonObject }, this.#context)?.content;
  }

  // --- the plugin

  /** `asked`: undefined for a plugin that lists no grants. `tests`: the CREATEs of a chart's tests. */
  propose(
    author: string,
    requests: readonly AdmissionRequest[],
    asked: Terms | undefined,
    tests: readonly AdmissionRequest[],
    reason: string,
  ): number | undefined | 'wrong reason' {
    const chain = this.#chain;
    const changes = requests.map((request) => this.attest(request));
    const details = chain.details(changes);
    const isRelease = asked !== undefined && (asked.helm !== undefined || mixesOperations(details.changes));
    const terms: Terms = { ...asked, ...(isRelease && { release: true }) };
    const followUps = tests.flatMap((test) =>
      chain.details([this.attest(test)]).changes.map((one) => ({ ...one, grant: 'test' as const })),
    );
    const body = { ...(Object.keys(terms).length > 0 && { terms }), ...(followUps.length > 0 && { followUps }) };
    const verdict = chain.propose(this.#committee.companyOf(author), changes, {
      member: author,
      reason,
      body,
      listsGrants: asked !== undefined,
    });
    if (verdict.endsWith('GOVERNANCE_PROPOSAL_EXISTS')) return undefined;
    if (verdict.endsWith('GOVERNANCE_REASON_REQUIRED')) return 'wrong reason';
    if (verdict !== 'DONE OK') throw new Error(`the proposal is refused: ${verdict}`);
    const id = newestProposal(chain);
    this.#bodies.set(id, { ...details, ...body });
    return id;
  }

  review(id: number): Rows {
    const lines = this.#linesOf(id);
    const back = lines.filter(({ name }) => ['restore', 'remove', 'remove-data'].includes(name));
    return { rollbackObjects: back.flatMap(({ objects }) => objects), users: lines.map(({ who }) => who).join('\n') };
  }

  /** The review that the plugin prints. */
  read(id: number): Promise<string> {
    this.#voter.keepDetails(this.#bodies.get(id)!);
    return this.#voter.read(id);
  }

  #linesOf(id: number): readonly GrantLine[] {
    const chain = this.#chain;
    const proposal = { ...chain.proposal(id), details: this.#bodies.get(id)!, uses: [] };
    const now = { docs: committedDocuments(chain.app), timeMs: this.nowMs, appVersion: this.#context.appVersion };
    return describeRights(proposal, rightsInReview(now, chain.policies(), proposal)).grants;
  }

  approve(id: number): void {
    this.#chain.held(id, this.#committee.companies);
    if (this.#chain.proposal(id).requester.org === 'beta') this.#vote(id, ['alice'], 'reject');
    this.#vote(id, this.#committee.voters, 'approve');
    const { state } = this.#chain.proposal(id);
    if (state !== 'APPROVED') throw new Error(`proposal/${id} is ${state}`);
  }

  takesApproval(id: number): boolean {
    const ballot = { member: 'dave', sequence: (this.#sequence += 1) };
    return this.#chain.vote(this.#committee.companyOf('dave'), id, ballot) === 'DONE OK';
  }

  giveReason(id: number, claimant: string, reason: string): boolean {
    const member = this.#chain.proposal(id).requester.member ?? claimant;
    const claim = { member, sequence: (this.#sequence += 1), ...(reason !== '' && { reason }) };
    return this.#chain.claim(this.#committee.companyOf(member), id, claim) === 'DONE OK';
  }

  requireReason(pattern: string | undefined): void {
    const [{ name, spec, digest: replaces }] = this.#chain.policies() as [Policy];
    const { reason: _reason, ...votes } = spec.require;
    const require = pattern === undefined ? votes : { ...votes, reason: pattern };
    this.#configure([{ type: 'policy-put', name, spec: { ...spec, require }, replaces }]);
  }

  reject(id: number): void {
    this.#vote(id, [...this.#committee.voters, 'carol'], 'reject');
  }

  withdraw(id: number, member: string): void {
    this.#chain.withdraw(this.#committee.companyOf(member), id, member);
  }

  grantAccess(member: string, user: string): () => void {
    const grant = {
      ...GRANT,
      org: this.#committee.companyOf(member),
      member,
      user,
      namespaces: [NAMESPACE],
      verbs: ['restart', 'scale'],
    } as const;
    const proposal = this.#configure([grant], member);
    return () => this.#submit({ kind: 'access-close', ...this.#signedBy(member), proposal });
  }

  /** False if an earlier use blocks it. */
  openBreakGlass(member: string, group: string, resource: string): boolean {
    const match = [{ resources: [{ group, resource }], namespaces: [NAMESPACE] }];
    const open = { cluster: CLUSTER, match, incident: 'INC-7', forMs: 3_600_000, uses: 1 };
    return this.#chain.verdict({ kind: 'breakglass', ...this.#signedBy(member), open }) === 'DONE OK';
  }

  openIncident(member: string, incident: string, uses: number, added: typeof USUAL_RESOURCES): boolean {
    const glass = stateDocument(this.#chain.app, breakGlassKey(ORG));
    const earlier = glass?.open ?? glass?.unratified.find((one) => one.incident === incident);
    const match = [
      ...(glass?.open?.match ?? []),
      { resources: [...USUAL_RESOURCES, ...added], namespaces: [NAMESPACE] },
    ];
    const open = {
      cluster: CLUSTER,
      match,
      incident,
      forMs: 3_600_000,
      uses,
      ...(earlier && { continues: earlier.id }),
    };
    return this.#chain.verdict({ kind: 'breakglass', ...this.#signedBy(member), open }) === 'DONE OK';
  }

  closeIncident(member: string, incident: string): number {
    this.#chain.verdict({ kind: 'breakglass', ...this.#signedBy(member), open: null });
    return this.#chain.app.liveProposals().filter(({ reason }) => reason === incident).length;
  }

  /** Returns the printed reviews. */
  async ratify(): Promise<readonly string[]> {
    const chain = this.#chain;
    const printed: string[] = [];
    const decide = async (id: number): Promise<void> => {
      printed.push(await this.#voter.read(id));
      this.#decide(id);
    };
    for (const { id, config } of chain.app.liveProposals().filter(isLive))
      if (config[0]?.type === 'breakglass-ratify') await decide(id);
    for (const finding of openAt(chain)) {
      const replaces = factsHash(sha256, factsOf(findingAt(chain, finding)!, [ORG], 1));
      await decide(this.#proposeConfig([{ type: 'finding-ratify', cluster: CLUSTER, finding, replaces }]));
    }
    return printed;
  }

  get hasWeeklyBrakes(): boolean {
    return this.#context.appVersion >= SINCE_VERSION.weeklyBrakes;
  }

  planBrake(namespace: string, periods: readonly Period[]): number {
    const match = [{ namespaces: [namespace] }];
    const weekly = { periods, rule: 'not read by the chain', timeZone: 'UTC' };
    const times = { fromMs: periods[0]![0], untilMs: periods.at(-1)![1], ...(periods.length > 1 && { weekly }) };
    return this.#configure([{ type: 'brake-plan', clusters: ['*'], match, reason: 'the sale', ...times }]);
  }

  endBrake(brake: number, skipsPeriod: boolean): void {
    const planned = stateDocument(this.#chain.app, PLANNED_BRAKES_KEY)!.find(({ id }) => id === brake)!;
    const [untilMs, resumesMs] = nextPeriod(planned, this.#chain.nowMs)!;
    this.#configure([{ type: 'brake-end', brake, ...(skipsPeriod ? { untilMs, resumesMs } : { untilMs: 0 }) }]);
  }

  removeMember(name: string): void {
    const org = this.#committee.companyOf(name);
    const member = this.#chain.app.organisation(org)?.members.find((one) => one.name === name);
    this.#configure([{ type: 'member-delete', org, name, replaces: versionHash(sha256, member!) }]);
  }

  /** `objects`: for each object, an UPDATE that changes nothing. */
  govern(users: readonly string[], exempt: string, objects: readonly AdmissionRequest[]): void {
    const { appVersion } = this.#context;
    const { isShared, naming } = this.#setting;
    const require = { approvals: isShared ? 2 : 1, excludeAuthor: 'none' };
    const { name, spec } = storedPolicy(NAMESPACE, require, appVersion);
    const hasField = appVersion >= SINCE_VERSION.fewerRights && naming !== 'exclude';
    const deployers = users.map((user) => ({ user, ...(naming === 'any company' && { anyCompany: true }) }));
    const earlier = storedPolicy(NAMESPACE, require, Math.min(appVersion, SINCE_VERSION.rights), users).spec;
    const { executionMs, rollbackMs } = this.#timing;
    const deadlines = { execution: `${executionMs / 1000}s`, rollback: `${rollbackMs / 1000}s` };
    const exclude = [
      ...((hasField ? spec : earlier) as Policy['spec']).exclude,
      { users: [exempt], namespaces: [NAMESPACE], credentials: ['token'] },
    ];
    const proposal = this.#configure([
      {
        type: 'policy-put',
        name,
        spec: { ...spec, exclude, deadlines, ...(hasField && { deployers }) },
        replaces: this.#chain.policies()[0]?.digest ?? null,
      },
    ]);
    const adopted = objects.flatMap((request) => {
      const { group, resource, namespace, name: objectName } = this.attest(request).attributes;
      // A baseline leaves out the objects of controllers.
      const owners = listAt(request['object'] as JsonObject, 'metadata', 'ownerReferences');
      const content = owners.some((owner) => at(owner, 'controller') === true) ? undefined : this.#contentOf(request);
      return content === undefined ? [] : [{ group, resource, namespace, name: objectName, ...content }];
    });
    this.#submit(baselineReport(this.#chain, NODE, adopted, { policy: name, proposal, listed: adopted.length }));
  }

  ungovern(how?: 'warn'): void {
    this.#configure(
      this.#chain
        .policies()
        .map(({ name, spec, digest: replaces }) =>
          how === 'warn'
            ? { type: 'policy-put', name, spec: { ...spec, mode: how }, replaces }
            : { type: 'policy-delete', name, replaces },
        ),
    );
  }

  /** The users whom `who-can` lists because of the policy and, since it reads them, because of approvals. */
  whoCan(objects: readonly Pick<FoundObject, 'group' | 'resource' | 'name'>[], release: string): readonly string[] {
    const chain = this.#chain;
    const policies = chain.policies();
    const exempt = policies.flatMap(({ spec }) =>
      [...spec.exclude, ...deployersOf(spec)].flatMap(({ users = [] }) => users),
    );
    const recent = [...this.#bodies].flatMap(([id, details]) => {
      const proposal = chain.app.proposal(id);
      return proposal === undefined ? [] : [{ proposal, details, isRecreating: false }];
    });
    const rights = heldRights(committedDocuments(chain.app), {
      changed: [],
      ...{ objects, releases: [release], recent, rules: { cluster: { name: CLUSTER }, policies } },
      ...{ namespace: NAMESPACE, appVersion: this.#context.appVersion, nowMs: this.nowMs },
    });
    return [...exempt, ...rights.flatMap(({ subject }) => userOf(subject) ?? [])];
  }

  /** `request`: an UPDATE of the object that changes nothing. */
  isAccepted(request: AdmissionRequest): boolean {
    const { attributes, commitment } = this.attest(request);
    const accepted = acceptedState(objectStateOf(committedDocuments(this.#chain.app), sha256, attributes).results);
    return accepted !== undefined && isFormOf(accepted, commitment.base);
  }

  #signedBy(member: string): { org: OrgId; member: string; nonce: string } {
    return { org: this.#committee.companyOf(member), member, nonce: `nonce-of-${(this.#sequence += 1)}` };
  }

  #submit(payload: Parameters<TestChain['verdict']>[0]): void {
    const verdict = this.#chain.verdict(payload);
    if (!verdict.endsWith(' OK')) throw new Error(`${payload.kind}: ${verdict}`);
  }

  #proposeConfig(config: readonly ConfigChange[], member = 'alice'): number {
    const signed = this.#signedBy(member);
    this.#submit({ ...configProposal(config, signed.nonce, GOOD_REASON), ...signed });
    return newestProposal(this.#chain);
  }

  #configure(config: readonly ConfigChange[], member = 'alice'): number {
    const id = this.#proposeConfig(config, member);
    this.#decide(id);
    this.#context = { ...this.#context, policies: this.#chain.policies() };
    return id;
  }

  #decide(id: number): void {
    this.#vote(id, [...new Set([...this.#committee.voters, 'alice'])], 'approve');
    const { state, endCode } = this.#chain.proposal(id);
    if (state !== 'EXECUTED') throw new Error(`proposal/${id} is ${state} (${endCode})`);
  }

  #vote(id: number, members: readonly string[], choice: 'approve' | 'reject'): void {
    this.#committee.vote(id, members, choice, (this.#sequence += 1));
  }
}
