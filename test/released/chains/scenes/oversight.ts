import { zoneRule } from '../../../../src/governance/zone-rules.ts';
import { ClusterScopes } from '../../../../src/views/cluster-scopes.ts';
import { hookClientHash } from '../../../../src/change/gate/hook-entry.ts';
import { resultCommitmentOf } from '../../../../src/modules/tasks/task.ts';
import type { ClusterId, Hash, OrgId } from '../../../../src/types/brand.ts';
import type { Brake } from '../../../../src/modules/emergency/types.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { findingBy, found, guardAt, openAt, replacesOf } from '../../../unit/modules/findings/findings.ts';
import { GovernedObject } from '../../../unit/modules/admission/results/governed-object.ts';
import { baselineReport, baseOf } from '../../../unit/modules/baselines/reports.ts';
import { reportBy, type Steps } from '../../../unit/modules/gaps/reports.ts';
import { CLUSTER, hashOf, persisted, sha256, signerOf } from '../../../unit/state-machine/test-chain.ts';
import { glassOf, issue, use } from '../../../unit/modules/emergency/tickets.ts';
import { DAY_MS, EDGE, HOUR_MS, node, person, versionOf, type Recorder, type Scene } from '../recorder.ts';
import { partFor, proposalOf } from './changes.ts';
import { closeAccess, GRANT, requestAccess, restart } from '../../../unit/modules/access/grants.ts';

const OBSERVERS = ['beta', 'gamma'];
const SCOPE = [{ resources: [{ group: 'apps', resource: 'deployments/*' }], namespaces: ['prod-web'] }];

function findings(chain: Recorder): void {
  const report = (more: Parameters<typeof findingBy>[1]): void =>
    chain.send(...OBSERVERS.map((org) => findingBy(org, more)));
  const subject = chain.fresh('hook');
  report({ subject });
  report({ subject, sequence: 2, holds: false });
  chain.offer(findingBy('delta', { subject }));
  report({
    finding: 'unattributed',
    subject: chain.fresh('objects'),
    objects: [found('map')],
    objectCount: 1,
    throughVersion: `${chain.app.info().height}`,
    coverage: { sinceMs: chain.nowMs, compared: 9 },
  });
  const finding = openAt(chain).at(-1) ?? 0;
  chain.decide({ type: 'finding-ratify', cluster: CLUSTER, finding, replaces: replacesOf(chain, finding) });
  const incidents = { finding: 'unattributed', subject: chain.fresh('objects'), objectCount: 1 } as const;
  report({ ...incidents, objects: [found('first')] });
  for (const name of ['first', 'second'])
    chain.offer(findingBy('delta', { ...incidents, episode: 2, objects: [found(name)] }));
}

function hookEntries(chain: Recorder): void {
  const client = { url: `https://${chain.fresh('hook')}.example/validate`, caBundle: 'AAAA' };
  const see = (entry: string): void => {
    const hooks = [{ name: 'hook-0', hash: hashOf(entry), client: hookClientHash(client, sha256) }];
    const seen = { cluster: CLUSTER, sequence: chain.app.info().height, hooks, throughVersion: '1' };
    chain.send(...OBSERVERS.map((org) => ({ kind: 'guard-seen' as const, ...node(org), ...seen })));
  };
  if ((guardAt(chain)?.hooks.length ?? 0) === 0) see('first');
  const replaces = versionOf(guardAt(chain)?.hooks[0]);
  chain.decide({ type: 'guard-put', cluster: CLUSTER, hook: 'hook-0', announced: [client], replaces });
  see(client.url);
}

function gateScopes(chain: Recorder): void {
  const zone = { governed: [zoneRule({ namespaces: [chain.fresh('shop')] })], recovery: [], always: [] };
  for (const isInstalled of [false, true]) {
    const { height } = chain.app.info();
    const period = new ClusterScopes(chain.app, CLUSTER).history().periods;
    const seen = { cluster: CLUSTER, sequence: height, period, scope: { zone }, isInstalled };
    chain.send(
      ...OBSERVERS.map((org, i) => ({
        kind: 'scope-seen' as const,
        ...node(org),
        ...seen,
        throughVersion: `${height + i}`,
      })),
    );
  }
}

function canaries(chain: Recorder): void {
  const [name, orgs] = [chain.fresh('open') as ClusterId, OBSERVERS as OrgId[]];
  const cluster = { name, uid: '', hooks: [{ name: 'hook', orgs }], observers: orgs, failClosed: 'governed' } as const;
  chain.decide({ type: 'cluster-put', cluster, replaces: null });
  const report = (steps: Steps): void => chain.send(reportBy(chain, 'beta', steps, name));
  chain.offer(reportBy(chain, 'beta', [['proven', chain.nowMs]]));
  report([['proven', chain.nowMs]]);
  for (const hours of [1, 1.1]) {
    chain.pass(hours * HOUR_MS);
    report([]);
  }
  chain.offer(reportBy(chain, 'beta', [['unproven', chain.nowMs - HOUR_MS]], name));
  report(Array.from({ length: 32 }, (_, i) => [i % 2 === 0 ? 'unproven' : 'proven', chain.nowMs]));
  report([['closed', chain.nowMs]]);
}

function dataLoss(chain: Recorder): void {
  const { height, timeMs: sinceMs } = chain.app.info();
  const claim = { kind: 'data-loss', height, sinceMs, untilMs: sinceMs + HOUR_MS, reason: 'fire' } as const;
  chain.offer({ ...claim, ...node('alpha'), height: height + 100 });
  for (const org of ['alpha', 'beta', 'gamma']) chain.send({ ...claim, ...node(org) });
}

function enforcedTemplates(chain: Recorder): void {
  const name = chain.fresh('templates');
  const mutations = { paths: ['/spec/volumes/**'], images: ['proxy:*'] };
  const rule = { clusters: [CLUSTER], match: [{ namespaces: [name] }], require: { approvals: 2 } };
  chain.decide({ type: 'policy-put', name, spec: { ...rule, templates: 'enforce', mutations }, replaces: null });
}

function baseline(chain: Recorder): void {
  const policy = chain.fresh('adopting');
  const match = [{ resources: [{ group: `${policy}.example`, resource: '*' }] }];
  const spec = { clusters: [CLUSTER], match, require: { approvals: 2 }, binding: 'result', baseline: 'adopt' };
  const object = (resource: string): GovernedObject =>
    new GovernedObject({ chain, kind: { group: `${policy}.example`, resource } });
  const [old, next] = [{ image: 'v1' }, { image: 'v2' }];
  const [web, pruned] = [object('apps').put(old), object('settings').put(old)];
  chain.must(chain.configure('alpha', [{ type: 'policy-put', name: policy, spec, replaces: null }]));
  const adoption = { policy, proposal: chain.newest };
  chain.send(baselineReport(chain, 'beta', [], adoption));
  chain.must(chain.carry(adoption.proposal), 'EXECUTED');
  const release = [web.change(old, next), pruned.change(old, null)];
  chain.send(...OBSERVERS.map((org) => baselineReport(chain, org, release.map(baseOf), adoption)));
  chain.must(chain.propose('alpha', release, { body: { terms: { release: true } } }));
  chain.approve(chain.newest);
  for (const change of [...release, pruned.change(null, old), web.change(next, old)]) chain.request(change, 'ADMITTED');
  const replaces = chain.policies().find(({ name }) => name === policy)?.digest as Hash;
  chain.decide({ type: 'policy-delete', name: policy, replaces });
}

function notary(chain: Recorder): void {
  const file = { name: 'contract – «final».pdf', sha256: hashOf(chain.fresh('contract')), size: 4_711 };
  const record = chain.app.info().state.logSize;
  chain.send({ kind: 'notarisation', ...person('alpha'), file });
  chain.offer({ kind: 'notarisation', ...person('beta'), file });
  chain.decide({ type: 'amendment-put', record, action: 'correct', text: 'a draft', replaces: null });
}

function brake(chain: Recorder): void {
  const change = chain.change();
  chain.approve(chain.request(change).proposal);
  const scope = { clusters: ['*'], match: SCOPE, reason: 'odd images', forMs: HOUR_MS / 4 };
  const engage = () => ({ kind: 'brake', ...person('delta'), nonce: chain.fresh('n'), ...scope }) as const;
  chain.send(engage());
  chain.request(change, 'REFUSED');
  const replaces = versionOf(chain.document<Brake[]>('brakes').find(({ org }) => org === 'delta'));
  chain.decide({ type: 'brake-set', org: 'delta' as OrgId, untilMs: chain.nowMs + HOUR_MS / 2, replaces });
  chain.pass(0.6 * HOUR_MS);
  chain.offer(engage());
  chain.request(change, 'ADMITTED');
}

function breakGlass(chain: Recorder): void {
  const glass = (uses: number | null) => {
    const open = uses === null ? null : { cluster: CLUSTER, match: SCOPE, incident: 'INC-7', forMs: HOUR_MS, uses };
    return { kind: 'breakglass', ...person('alpha'), nonce: chain.fresh('n'), open } as const;
  };
  chain.send(glass(1), glass(null), glass(3));
  const change = chain.change();
  for (const _ of ['first review', 'second review']) chain.request(change, 'ADMITTED');
  chain.request(chain.change({ namespace: 'prod-api' }), 'REFUSED');
  // Nobody votes in time, so alpha may not open it again until a later vote accepts the uses.
  chain.pass(4 * DAY_MS);
  chain.offer(glass(1));
  const { id = 0, uses = [] } = glassOf(chain).unratified[0] ?? {};
  chain.decide({ type: 'breakglass-ratify', org: 'alpha' as OrgId, id, uses });
  chain.send(glass(1));
  chain.request(chain.change(), 'ADMITTED');
  chain.must(chain.carry(chain.newest), 'EXECUTED');
}

function incident(chain: Recorder): void {
  const glass = (more: object) => {
    const open = { cluster: CLUSTER, match: SCOPE, incident: 'INC-8', forMs: HOUR_MS, uses: 1, ...more };
    return { kind: 'breakglass', ...person('alpha'), nonce: chain.fresh('n'), open } as const;
  };
  chain.send(glass({}));
  const continues = glassOf(chain).open?.id;
  chain.request(chain.change(), 'ADMITTED');
  chain.send(glass({ continues }), glass({ continues, forMs: 4 * HOUR_MS, uses: 50 }));
  chain.request(chain.change(), 'ADMITTED');
  chain.pass(4 * HOUR_MS);
  chain.offer(glass({ continues }));
  const ratification = chain.newest;
  chain.must(chain.vote('beta', ratification));
  chain.pass(4 * DAY_MS);
  for (const org of ['gamma', 'delta']) chain.vote(org, ratification);
  chain.must(chain.carry(ratification), 'EXECUTED');
}

function tickets(chain: Recorder): void {
  chain.must(chain.configure('alpha', [issue({ cluster: EDGE, untilMs: chain.nowMs + DAY_MS })]));
  const id = chain.newest;
  chain.must(chain.carry(id), 'EXECUTED');
  const ticket = use(chain, { id, orgs: ['beta', 'gamma'] as OrgId[] });
  const record = (org: string, change: ProposedChange): string => {
    const attestation = { ...change, admissionUid: chain.fresh('review') };
    return chain.verdict({ kind: 'mutation', ...node(org), attestation, ticket });
  };
  const change = chain.change({ cluster: EDGE });
  chain.must(record('beta', change), 'WAITING OK');
  chain.must(chain.carry(chain.newest), 'EXECUTED');
  record('delta', change);
  chain.must(record('gamma', change), 'ADMITTED GOVERNANCE_BREAK_GLASS');
  chain.must(record('gamma', chain.change({ cluster: EDGE })), 'REFUSED GOVERNANCE_TICKET_TWICE');
}

/** Proposes and approves one change for each cluster. */
function approvedRelease(chain: Recorder, more: { replaces?: readonly number[]; task?: true }) {
  const changes = [chain.change(), chain.change({ cluster: EDGE })] as const;
  const release = { also: [partFor(chain, changes[1])], replaces: [], ...more };
  chain.send({ ...proposalOf(chain, partFor(chain, changes[0])), release });
  const first = chain.newest - 1;
  return changes.map((change, i) => ({ change, proposal: chain.approve(first + i) }));
}

function releases(chain: Recorder): void {
  const earlier = approvedRelease(chain, {});
  const later = approvedRelease(chain, { replaces: earlier.map(({ proposal }) => proposal) });
  for (const { change } of earlier) chain.request(change, 'REFUSED');
  for (const { change } of later) chain.request(change, 'ADMITTED');
  const sequence = chain.app.observationSequence(EDGE, 'delta') + 1;
  chain.send({ kind: 'observation', ...node('delta'), cluster: EDGE, sequence, results: [], sees: true });
}

function task(chain: Recorder): void {
  const reports = approvedRelease(chain, { task: true }).map(({ change, proposal }) => {
    const { cluster } = change.attributes;
    chain.report(persisted(chain.request(change, 'ADMITTED').leaf), cluster);
    const org = cluster === EDGE ? 'beta' : 'alpha';
    const shown = { proposal, result: hashOf('42'), secret: hashOf(org) };
    const said = { kind: 'task-result', ...node(org), ...shown } as const;
    return { shown: said, sealed: { ...said, result: resultCommitmentOf(sha256, { org, ...shown }), secret: null } };
  });
  chain.offer(...reports.map(({ shown }) => shown));
  chain.send(...reports.map(({ sealed }) => sealed));
  chain.send(...reports.map(({ shown }) => shown));
}

/** A pipeline proposes, is asked about it and answers. It cannot vote. */
function conversation(chain: Recorder): void {
  const ci = person('alpha', chain.fresh('ci'));
  const member = { name: ci.member, key: signerOf(ci.member).publicKey, roles: ['proposer'] as const };
  chain.decide({ type: 'member-put', org: ci.org, member, replaces: null });
  chain.must(chain.propose('alpha', [chain.change()], ci));
  const proposal = chain.newest;
  const say = (who: typeof ci, text: string) =>
    ({ kind: 'comment', ...who, nonce: chain.fresh('n'), proposal, text }) as const;
  chain.send(say(person('beta'), 'Why now?'), say(ci, '«Because» '.repeat(30)));
  chain.offer(say(person('beta', 'eve'), 'An auditor only reads'));
  chain.must(chain.held(proposal).vote('alpha', proposal, ci), 'REFUSED GOVERNANCE_ROLE');
  chain.decide({ type: 'member-delete', org: ci.org, name: ci.member, replaces: versionOf(member) });
}

function access(chain: Recorder): void {
  const open = (): number => {
    chain.must(requestAccess(chain), 'DONE OK');
    const id = chain.newest;
    chain.must(chain.carry(id), 'EXECUTED');
    chain.request(restart({ name: chain.fresh('web') }), 'ADMITTED');
    return id;
  };
  chain.must(closeAccess(chain, open()), 'DONE OK');
  open();
  chain.pass(GRANT.forMs);
  chain.request(restart({ name: chain.fresh('web') }), 'REFUSED');
}

export const OVERSIGHT: readonly Scene[] = [
  { name: 'findings', since: 1, play: findings },
  { name: 'entries of hooks', since: 1, play: hookEntries },
  { name: 'notary and amendment', since: 4, play: notary },
  { name: 'brake', since: 4, play: brake },
  { name: 'break-glass', since: 4, play: breakGlass },
  { name: 'an incident that goes on', since: 10, play: incident },
  { name: 'tickets', since: 5, play: tickets },
  { name: 'releases', since: 5, play: releases },
  { name: 'task', since: 5, play: task },
  { name: 'conversation', since: 7, play: conversation },
  { name: 'periods of a scope', since: 8, play: gateScopes },
  { name: 'baseline', since: 8, play: baseline },
  { name: 'enforced templates', since: 8, play: enforcedTemplates },
  { name: 'access for an incident', since: 8, play: access },
  { name: 'canaries', since: 8, play: canaries },
  { name: 'data loss', since: 8, play: dataLoss },
];
