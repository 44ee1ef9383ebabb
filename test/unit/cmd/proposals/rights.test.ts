import { expect, test } from 'vitest';
import type { ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { encodeDetails, hashOfDetails } from '../../../../src/modules/proposals/details.ts';
import { committedDocuments } from '../../../../src/replica/state-document.ts';
import type { ProposalDetails } from '../../../../src/modules/proposals/types.ts';
import { heldRights } from '../../../../src/review/rights/held.ts';
import { describeRights } from '../../../../src/review/rights/rows.ts';
import { FakeNode, FakeTransport } from '../../client/fake-node.ts';
import { DAY_MS, HELM, HOOK, MINUTE_MS, NEEDS_VOTES, Shop, V1, V2 } from '../../modules/admission/grants/shop.ts';
import { Pod, type PodRequest } from '../../modules/admission/grants/pod.ts';
import { SPEC } from '../../modules/admission/results/results.ts';
import { decideByAll } from '../../modules/committee/member-keys.ts';
import { emergencyGenesis, openBreakGlass } from '../../modules/emergency/acts.ts';
import { alone, ORGS, sha256 } from '../../state-machine/test-chain.ts';
import { cleanUp, newWorld, pin } from '../fake-terminal.ts';

const ENDPOINT = 'https://a.example';
const ARGO = { user: 'system:serviceaccount:argocd:argo', hasToken: true };
const V3 = { image: 'v3' };
cleanUp();

/** A shop whose `web` is approved as V1, and what the plugin says about its proposals. */
function reviewed(spec: object = {}, appVersion = APP_VERSION_NEWEST, orgs?: string[]) {
  const policies = [{ name: 'production', spec: { ...SPEC, ...spec } }];
  const chain = alone(emergencyGenesis({ appVersion, policies, ...(orgs && { orgs }) })).ready();
  const node = new FakeNode(chain);
  const shop = new Shop({ chain });
  shop.release([[shop.web, V1]]);
  const world = newWorld();
  world.transport = new FakeTransport().add(ENDPOINT, node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [ENDPOINT]);
  const run = async (...words: string[]): Promise<string> => {
    for (const details of shop.bodies.values().map(encodeDetails))
      node.bodies.set(hashOfDetails(details, sha256), details);
    const { code, out, err } = await world.run(...words);
    expect(code, err).toBe(0);
    return out;
  };
  const show = (id: number, ...flags: string[]) => run('show', `proposal/${id}`, ...flags);
  const rows = async (id: number): Promise<string> => /^Apply [^]*/m.exec(await show(id))?.[0] ?? '';
  const json = async (id: number) => JSON.parse(await show(id, '-o=json')) as Required<ProposalJson>;
  const names = async (id: number) => (await json(id)).grants.map(({ name }) => name);
  /** Those of the row for the rollback. */
  const kinds = (id: number, more: Partial<ProposalDetails> = {}) => {
    const proposal = { ...chain.proposal(id), details: { ...shop.bodies.get(id)!, ...more }, uses: [] };
    const now = { docs: committedDocuments(chain.app), timeMs: chain.nowMs, appVersion };
    const { rows: all } = describeRights(proposal, heldRights(now, chain.policies(), proposal));
    return all.find(({ kind }) => kind === 'roll-back')?.statements.map(({ kind }) => kind);
  };
  return { shop, chain, run, show, rows, json, names, kinds };
}

const ofOneCompany = (spec: object = {}) =>
  reviewed({ require: { approvals: 1, excludeAuthor: 'person' }, ...spec }, APP_VERSION_NEWEST, ['alpha']);

test('the review of an update ends with its three rights', async () => {
  const { shop, show, rows, json, run } = ofOneCompany();
  const id = shop.approve([[shop.settings.put({ ...V1, replicas: 3 }), { ...V2, replicas: 3 }]]);
  expect(await rows(id)).toMatchInlineSnapshot(`
    "Apply      anybody may apply it within 1h
    Roll back  ann@alpha or a controller that applies it may undo it for 1h afterwards
    Drift      a controller that applies it may restore this state (replicas: 3)
    "
  `);
  expect(await show(id)).not.toContain('Grants');
  expect(await show(id, '-o=markdown')).toContain(await rows(id));
  expect(await show(id, '--full')).toMatch(/^ +restore +ann@alpha or a controller .* roll back configmaps/m);
  const { grants } = await json(id);
  expect(grants.map(({ name, right }) => `${name} ${right}`).join()).toBe(
    'apply apply,repeat apply,keep repair,restore roll-back,reapply roll-back',
  );
  expect(JSON.parse(await run('proposals', String(id), '-o=json'))).toMatchObject({ grants });
  expect(JSON.parse(await run('proposals', '--limit=1', '-o=json'))).toMatchObject({ items: [{ grants }] });
});

test('the review of a throwaway Pod says what its author may do, and no longer once that has ended', async () => {
  const { shop, chain, rows, names } = reviewed();
  const pod = new Pod(chain);
  const approve = (request: PodRequest): number => {
    const id = pod.approve(request);
    shop.bodies.set(id, chain.details([pod.change(request)]));
    return id;
  };
  const id = approve(pod.creation());
  expect(await rows(id)).toMatchInlineSnapshot(`
    "Apply      anybody may apply it within 1h
               ann@alpha may attach to pod prod-web/client, and so run any command with the identity and
                 the mounts of that Pod, for 1h after applying
               ann@alpha may delete pod prod-web/client, for 30d after applying
    Roll back  no rollback: deleting the Pod does not undo what it has done
    Drift      it runs once, and nobody may run it again
    "
  `);
  pod.ask(pod.creation());
  pod.report();
  expect(await rows(approve(pod.debugging('debugger-bbbbb')))).toMatchInlineSnapshot(`
    "Apply      anybody may apply it within 1h
               ann@alpha may attach to the new debug container of pod prod-web/client, and so run any
                 command with the identity and the mounts of that Pod, for 1h after applying
    Roll back  no rollback: nothing can undo this request
    Drift      this approval cannot be used again later
    "
  `);
  expect(await names(id)).toContain('attach');
  pod.put(pod.creation());
  expect(await names(id)).not.toContain('attach');
});

test('it promises no connection that another policy governs', async () => {
  const { shop, chain, rows } = reviewed();
  const spec = { ...chain.policies()[0]!.spec, match: [{ resources: [{ group: '', resource: 'pods/attach' }] }] };
  decideByAll(chain, [{ type: 'policy-put', name: 'shells', spec, replaces: null } as never], ORGS.slice(0, 3));
  const pod = new Pod(chain);
  const request = pod.creation();
  const id = pod.approve(request);
  shop.bodies.set(id, chain.details([pod.change(request)]));
  expect(await rows(id)).toContain('attaching to the Pod needs another vote under policy shells');
  expect(await rows(id)).not.toContain('may attach');
});

test('on an idle chain, the second step of a recreation is shown as ready only until its month is over', async () => {
  const { shop, chain, json } = reviewed();
  const id = shop.approve([
    [shop.web, null],
    [shop.web, V2, null],
  ]);
  shop.ask(shop.web, null);
  shop.pass(DAY_MS);
  expect((await json(id)).changes[1]?.state).toBe('READY');
  chain.advance(30 * DAY_MS);
  expect((await json(id)).changes[1]?.state).toBe('LAPSED');
});

test('P9 before an old chain is upgraded, show has the change and the votes, and promises no rights', async () => {
  const { shop, show, json } = reviewed({}, 9);
  const id = shop.approve([[shop.web, V2]]);
  const text = await show(id);
  expect(text).toMatch(/^Vote: +beta\/ann: approve$[^]*^~ .*prod-web\/web/m);
  expect(text).not.toMatch(/^(Apply|Roll back|Drift) /m);
  expect(await json(id)).not.toHaveProperty('grants');
});

test('the review of a Helm release names the data that its rollback deletes, its hooks, its tests and its Secrets', async () => {
  const deployer = { secretTypes: ['helm.sh/release.v1'], users: ['flux'], namespaces: ['prod-web'] };
  const elsewhere = { ...deployer, users: ['staging'], namespaces: ['prod-test'] };
  const { shop, rows } = ofOneCompany({ exclude: [deployer, elsewhere], deadlines: { rollback: '24h' } });
  const id = shop.approve(
    [
      [shop.migration, HOOK],
      [shop.web, V2],
      [shop.firewall, V1],
      [shop.database, V1],
    ],
    { ...HELM, applier: 'ci' },
    { test: [shop.probe, HOOK], 'rollback-hook': [shop.cleanup, HOOK], revert: [shop.settings, V1] },
  );
  expect(await rows(id)).toMatchInlineSnapshot(`
    "Apply      ci may apply it within 1h; ci may write the Helm Secrets of prod-web/shop from then on
               they may delete and run job prod-web/migration again (up to 10 times), for 1h after
                 applying
               ci or flux may run and delete the test job prod-web/probe (up to 10 times), for 30d after
                 applying
    Roll back  ci or flux may undo it for 1d afterwards, deleting new objects
               they may delete, WITH ALL DATA in it, databases.shop.example prod-web/database (up to 5
                 times)
               they may run and delete job prod-web/cleanup, even if nothing failed (up to 10 times)
               they may apply the rollback step shown for configmap prod-web/settings (up to 10 times)
    Drift      ci or flux may restore this state
    "
  `);
});

test('an ordinary Helm release takes one line for each right', async () => {
  const { shop, rows } = ofOneCompany({ deployers: ['bob'] });
  const id = shop.approve(
    [
      [shop.web, V2],
      [shop.firewall, V1],
    ],
    HELM,
  );
  expect(await rows(id)).toMatchInlineSnapshot(`
    "Apply      anybody may apply it within 1h; ann@alpha may write the Helm Secrets of prod-web/shop
                 until the rollback deadline
    Roll back  ann@alpha, bob or a controller that applies it may undo it for 1h afterwards, deleting
                 new objects
    Drift      bob or a controller that applies it may restore this state
    "
  `);
});

test("the review says that another company's deployer can undo the release", async () => {
  const { shop, rows } = reviewed({ deployers: [{ user: 'ann@beta', anyCompany: true }, 'ann@gamma'] });
  expect(await rows(shop.approve([[shop.web, V2]]))).toMatchInlineSnapshot(`
    "Apply      anybody may apply it within 1h
    Roll back  ann@alpha or ann@beta may undo it for 1h afterwards
               ann@beta of beta can undo this alone, as a deployer for any company
    Drift      ann@beta or ann@gamma may restore this state
    "
  `);
});

test('a controller that applied an earlier approval is named, for that object', async () => {
  const { shop, json } = ofOneCompany();
  shop.approve([[shop.web, V2]]);
  expect(shop.ask(shop.web, V2, ARGO)).toBe('apply');
  shop.settings.put(V1);
  const id = shop.approve([
    [shop.web, V3],
    [shop.settings, V2],
  ]);
  const { rights } = await json(id);
  for (const [row] of [rights['roll-back'], rights.repair])
    expect(row).toContain('argocd:argo (only for deployments.apps prod-web/web)');
  expect([shop.ask(shop.web, V3), shop.ask(shop.settings, V2)]).toEqual(['apply', 'apply']);
  expect([shop.ask(shop.web, V2, ARGO), shop.ask(shop.settings, V1, ARGO)]).toEqual(['restore', NEEDS_VOTES]);
});

test('an applier that is a ServiceAccount needs its own token to roll back', async () => {
  const { shop, json } = reviewed();
  const id = shop.release([[shop.web, V2]], { applier: ARGO.user });
  expect((await json(id)).rights['roll-back'][0]).toBe('argocd:argo with its own token may undo it for 1h afterwards');
  expect([shop.ask(shop.web, V1, { user: ARGO.user }), shop.ask(shop.web, V1, ARGO)]).toEqual([NEEDS_VOTES, 'restore']);
});

test('an emergency write leaves no rollback, unless it is ratified first', async () => {
  const { shop, chain, json, names } = reviewed();
  openBreakGlass(chain);
  expect(shop.web.request(V2).code).toBe('GOVERNANCE_BREAK_GLASS');
  const ratification = chain.app.liveProposals().at(-1)!.id;
  const id = shop.approve([[shop.web, V3]]);
  expect((await json(id)).rights['roll-back']).toEqual([
    'no rollback: the old object contains an emergency change, which would have to be ratified first',
  ]);
  expect(await names(id)).toEqual(['apply', 'repeat', 'keep']);
  for (const org of ['beta', 'gamma']) chain.vote(org, ratification);
  expect(await names(id)).toContain('restore');
  expect([shop.ask(shop.web, V3), shop.ask(shop.web, V2)]).toEqual(['apply', 'restore']);
});

test('an old object that no record explains can be rolled back to only later', async () => {
  const { shop, json } = reviewed();
  const id = shop.approve([[shop.web.put(V2), V3]]);
  for (const step of ['before', 'after']) {
    expect((await json(id)).rights['roll-back'][1], step).toMatch(
      /^no record explains .* becomes possible only at 2025-/,
    );
    if (step === 'before') expect(shop.ask(shop.web, V3)).toBe('apply');
  }
  shop.pass(2 * MINUTE_MS);
  expect(shop.ask(shop.web, V2)).toBe('restore');
});

test('a restart promises nothing but itself', async () => {
  const { shop, rows, names } = reviewed();
  const id = shop.approve([[shop.web, { ...V1, restartedAt: '2025-10-09T10:00:00Z' }]]);
  expect(await rows(id)).toMatchInlineSnapshot(`
    "Apply      anybody may apply it within 1h
    Roll back  no rollback: a restart changes no content
    Drift      this approval cannot be used again later
    "
  `);
  expect(await names(id)).toEqual(['apply']);
});

test('the review of a restart names no replicas, because its use may set none', async () => {
  const { shop, json } = reviewed();
  shop.release([[shop.web, { ...V2, replicas: 3 }]]);
  shop.web.control({ ...V2, replicas: 7 });
  const id = shop.approve([[shop.web, { ...V2, replicas: 7, restartedAt: '2025-10-09T10:00:00Z' }]]);
  expect((await json(id)).rights.apply).toEqual(['anybody may apply it within 1h']);
});

test('a stopped proposal keeps only its rollback and drift repair', async () => {
  const { shop, chain, rows } = reviewed();
  const id = shop.approve([
    [shop.web, V2],
    [shop.settings.put(V1), V2],
  ]);
  shop.ask(shop.web, V2);
  chain.withdraw('alpha', id);
  expect(await rows(id)).toMatch(
    /^Apply +nobody \(the proposal was stopped\)\nRoll back +ann@alpha may undo it for 1h/,
  );
});

test('a creation, a deletion and another approval scope have no rollback', async () => {
  const { shop, json } = reviewed();
  const whyNot = async (id: number) => (await json(id)).rights['roll-back'];
  expect(await whyNot(shop.approve([[shop.settings, V1]]))).toEqual(['no rollback: deleting it needs another vote']);
  expect(await whyNot(shop.approve([[shop.web, null]]))).toEqual(['no rollback: creating it again needs another vote']);
  const strict = reviewed({ binding: 'strict' });
  expect((await strict.json(strict.shop.approve([[strict.shop.web, V2]]))).rights).toMatchObject({
    'roll-back': ['no rollback: the approval scope (binding) is strict, but a rollback needs result'],
    repair: ['this approval cannot be used again later'],
  });
});

test('a creation can be undone without a vote if the policy does not govern deletions', () => {
  const { shop, kinds } = reviewed({ match: [{ ...SPEC.match[0], operations: ['CREATE', 'UPDATE'] }] });
  expect(kinds(shop.approve([[shop.settings, V1]]))).toEqual(['free-rollback']);
});

test.each([[{}], [HELM]])('with the terms %j, only a part can be undone if an ungoverned creation cannot', (terms) => {
  const { shop, chain, kinds } = reviewed({
    match: [
      { ...SPEC.match[0], operations: ['DELETE'] },
      { ...SPEC.match[0], names: ['web'] },
    ],
  });
  const id = shop.approve([[shop.web, V2]], terms);
  const ungoverned = { changes: chain.details([shop.settings.change(null, V1)]).changes, omitted: 0 };
  expect([kinds(id), kinds(id, { ungoverned })]).toEqual([['undo'], ['undo-part', 'rollback-needs-vote']]);
});

test('an approval that a later one has replaced keeps no right', async () => {
  const { shop, names } = reviewed();
  const id = shop.release([[shop.web, V2]]);
  expect(await names(id)).toContain('restore');
  shop.release([[shop.web, V3]]);
  expect(await names(id)).toEqual(['apply']);
});

test('a proposal without a list of grants gets its first use, and deployers repair its drift', async () => {
  const { shop, chain, rows } = ofOneCompany();
  const changes = [shop.web.change(V1, V2)];
  expect(chain.propose('alpha', changes, { listsGrants: false })).toBe('DONE OK');
  shop.bodies.set(2, chain.details(changes));
  expect(await rows(2)).toMatchInlineSnapshot(`
    "Apply      anybody may apply it within 1h
    Roll back  no rollback and no reruns: this proposal lists no such rights
    Drift      a controller that applies it may restore this state
    "
  `);
});

test('the name of an applier stays text', async () => {
  const { shop, rows } = reviewed();
  const text = await rows(shop.approve([[shop.web, V2]], { applier: 'ci\u001b[2K\nforged' }));
  expect(text).toContain('forged');
  for (const control of ['\u001b', '\nforged']) expect(text).not.toContain(control);
});
