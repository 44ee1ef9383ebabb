import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { withSession } from '../../../../cmd/kubectl-chain/core/chain/session.ts';
import { reviewConfig } from '../../../../src/review/configuration/change-views.ts';
import { signMemberDescriptor } from '../../../../src/client/descriptor.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { APP_VERSION_NEWEST, upgradeMark } from '../../../../src/ledger/index.ts';
import { configChangeSchema } from '../../../../src/ledger/payload-schemas.ts';
import { policyDigest } from '../../../../src/ledger/version-hash.ts';
import type { Member } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { decide } from '../../modules/committee/set-changes.ts';
import { owned } from '../../modules/committee/two-teams.ts';
import { hashOf, sha256, signerOf, validatorOf } from '../../state-machine/test-chain.ts';
import { cleanUp, keyFile, newWorld, terminalOf, type World } from '../fake-terminal.ts';
import * as samples from './config-samples.ts';
import { requestAccess } from '../../modules/access/grants.ts';
import { sourcesOf } from '../../../../cmd/kubectl-chain/core/proposals/sources.ts';
import { configurationLines } from '../../../../src/review/terminal/configuration.ts';
import { configTitle } from '../../../../src/client/config-title.ts';
import { plainText } from '../../../../src/text/sentence.ts';

const { KINDS, sampleOf, beta, versionOf } = samples;
cleanUp();

let world: World;
let made: samples.Committee;
beforeEach(() => {
  world = newWorld();
  made = samples.committee(world);
});

const asBob = (...words: string[]) => world.run(...words, '--key', keyFile(world, 'bob of gamma'));
const voted = async (id: number): Promise<string> => (await asBob('vote', `${id}`, '--approve', '--dry-run')).err;
const shown = async (id: number): Promise<string> => (await asBob('show', `proposal/${id}`)).out;
function propose(...changes: ConfigChange[]): void {
  const reason = changes.some(({ type }) => type === 'step-in') ? 'nobody answers' : '';
  expect(made.chain.configure(made.chain.genesis.orgs[0]!.name, changes, 'ann', reason)).toBe('DONE OK');
}

/** The confirmation of `propose`, also for changes that the chain would refuse. */
async function reviewed(change: unknown): Promise<string> {
  return `${configurationLines(await reviewsOf(change), false).lines.join('\n')}\n`;
}

const reviewsOf = (change: unknown) =>
  withSession(terminalOf(world), {}, (session) => reviewConfig(sourcesOf(session), [change as ConfigChange]));

function policy(approvals: number, more: object = {}): Extract<ConfigChange, { type: 'policy-put' }> {
  const { spec, digest } = made.chain.policies()[0]!;
  const next = { ...spec, require: { ...spec.require, approvals, ...more } };
  return { type: 'policy-put', name: 'production', spec: next, replaces: digest };
}

/** The sample policies cover only Deployments. */
const withoutHoles = (text: string): string =>
  text.replaceAll(/^.*( can still |to require votes for these|the review above has).*\n/gm, '');

const SAID: Readonly<Record<ConfigChange['type'], readonly string[]>> = {
  'policy-put': ['2 approvals -> 1', '-   approvals: 2\n', '+   approvals: 1\n', '+ when: object.spec.replicas > 1'],
  'policy-delete': ['no longer needs', 'it stops governing: ', 'namespaces [prod-*]'],
  'exemption-put': [
    'users: [robot, retired]',
    'removes retired from every exemption',
    'no sooner than 1m after its approval',
  ],
  'cluster-put': ['2 webhooks -> 1', 'gamma no longer observes', 'new exemption: driver may CREATE blocks.example.com'],
  'binding-put': ['beta/ann no longer counts as the author', '- org: beta\n', '+ org: gamma\n'],
  'binding-delete': ['beta/ann no longer counts as the author', '- user: ann@beta'],
  'member-put': ['beta/eve gains the role member', 'beta/eve loses the role auditor', '- roles: [auditor]'],
  'member-delete': ['remove member beta/bob', 'beta/bob loses the role member'],
  'member-thaw': ['thaw the key of member beta/eve', 'can sign again with the same key'],
  'votes-required-put': ['the vote of beta needs 2 members instead of 1', '- votesRequired: 1\n+ votesRequired: 2'],
  'team-put': ['gamma/bob joins team database', 'beta/bob leaves team database'],
  'team-delete': ['remove team database', 'beta/bob leave team database'],
  'committee-put': ['name the committee', '+ committee: [ann]', 'bob leaves the committee'],
  'step-in': ['let the committee step in for team database', '+ for: 1h', 'approve changes under policy data'],
  'params-put': ['precisionMs 500ms -> 1m', 'bodyRetentionMs: 34560000000 (400d)', '+ receipts: true'],
  'config-policy-put': ['longer voting period: 1h -> 1d', '- rule: majority', '+ delay: 1m30s'],
  'guard-put': ['https://west.example/admit', new X509Certificate(samples.AUTHORITY).fingerprint256],
  'validator-join': ['add organisation epsilon', 'name: zoe', 'roles: [member, emergency]', 'epsilon.example:26600'],
  'validator-replace': [
    'whoever has the new keys',
    `+ txKey: ${signerOf('next').publicKey}`,
    'the rest of the descriptor has no effect',
  ],
  'validator-remove': ['remove organisation delta', 'tolerated faults 1 -> 0', '-   - name: eve'],
  'replicas-put': ['run 4 replicas instead of a single node', 'replica-3.example:7000', 'add no vote'],
  tombstone: ['erase the content of record 3', 'UPDATE deployments.apps dev/web on prod by ann@alpha', '+ personal'],
  'finding-ratify': ['configmaps prod-web/smuggled: no-record', 'since resourceVersion 44 is accepted'],
  'brake-plan': ['plan a brake', '+ team: web', '+ length: 1h', '+ reason: the sale'],
  'brake-end': ['no longer stops changes of everything in prod-web', '- length: 2h', '+ length: 1h'],
  'brake-set': ['the brake ends early', 'reason: bad release', '+ until: 2025-10-09T09:43:20'],
  'amendment-put': ['+ text: wrong cluster', 'record 3: UPDATE deployments.apps dev/web', '+ mistaken'],
  'breakglass-ratify': [
    'ann@alpha has already made these changes, for INC-7',
    'v1 -> hotfix-2',
    'in between',
    'not counting alpha',
  ],
  'tariff-put': ['approval of each of alpha, beta, gamma', 'each observer up to 36 EUR per 30 days', 'cpu: "0.04"'],
  'correction-put': ['beta owes alpha 12.5 EUR less', 'needs the approval of alpha', '+ reason: outage'],
  'store-put': ['keep cluster prod in the store', 'can read all Secrets', `importSha256: ${hashOf('import')}`],
  'engine-set': ['move to CometBFT', 'can backdate a block that it proposes', '+ engine: cometbft'],
  'access-grant': ['for 1h from the deciding vote, the Kubernetes user ann@alpha needs no further votes to exec'],
  'tickets-put': ['until 2026-01-01T00:00:00.000Z, alpha/ann may make 2 changes of deployments.apps/web in prod-web'],
};

/** Each copy of the value in which one field has the replacement, with the path of that field. */
function variants(value: unknown, replace: (leaf: unknown) => unknown[]): (readonly [string, unknown])[] {
  if (typeof value !== 'object' || value === null) return replace(value).map((other) => ['', other]);
  return Object.entries(value).flatMap(([key, field]) =>
    variants(field, replace).map(([path, other]) => {
      const copy = Array.isArray(value) ? value.with(Number(key), other) : { ...value, [key]: other };
      return [`/${key}${path}`, JSON.parse(JSON.stringify(copy))] as const;
    }),
  );
}

/** Among them is a valid other value for every field. */
function otherValues(value: unknown): unknown[] {
  if (typeof value !== 'string') return [typeof value === 'number' ? value + 1 : undefined];
  if (value === 'token') return [undefined];
  const words = [
    'DELETE',
    'operator',
    'majority',
    'correct',
    'strict',
    'person',
    'enforce',
    '2h',
    'AAAA',
    'USD',
    'usage',
    '2027-07',
    'embedded',
    'all',
    'none',
    'observe',
    'exec',
    'scale',
    'autoscaler',
  ];
  return [signerOf('other').publicKey, `${value}0`, ...words, samples.signatureOf('other')].filter(
    (other) => other !== value,
  );
}

const fieldsIn = (json: unknown): string[] =>
  typeof json !== 'object' || json === null
    ? []
    : Object.entries(json).flatMap(([key, value]) => [
        ...(key === 'properties' ? Object.keys(value as object) : []),
        ...fieldsIn(value),
      ]);

describe.each(KINDS)('P1: a voter can read %s', (kind) => {
  test('in vote and show, before and after it is executed', async () => {
    if (kind === 'replicas-put') made = samples.company((world = newWorld()));
    const change = sampleOf(kind, made);
    // The chain opens a ratification itself.
    if (change.type === 'access-grant') requestAccess(made.chain, change);
    else if (kind !== 'breakglass-ratify') propose(change);
    const id = made.chain.app.liveProposals().at(-1)?.id ?? 0;
    for (const text of [await voted(id), await shown(id)]) {
      for (const words of SAID[kind]) expect(text).toContain(words);
      expect(withoutHoles(text)).not.toMatch(/warning|type:|replaces:|untilMs|[A-Za-z0-9+/]{100}/);
    }
    for (const org of kind === 'replicas-put' ? ['gamma'] : ['beta', 'gamma', 'alpha'])
      if (made.chain.state(id) === 'OPEN') made.chain.vote(org, id);
    if (change.type === 'exemption-put') made.chain.advance(change.delayMs ?? 0).block();
    expect(made.chain.state(id)).toBe('EXECUTED');
    const after = await shown(id);
    expect(after).toContain('This was executed.');
    expect(after).not.toMatch(/warning|changes nothing/);
  });

  test('as plain data, under the title of the lists, which is not its type', async () => {
    const change = sampleOf(kind, made);
    const [review] = await reviewsOf(change);
    expect(JSON.parse(JSON.stringify(review))).toEqual(review);
    expect(configTitle(change)).not.toMatch(/-(put|delete|ratify|set|join|replace|remove)\b|tombstone/);
    expect(plainText(review?.title ?? '').split(' ')[0]).toBe(configTitle(change).split(' ')[0]);
  });

  test('and no signed field is dropped: another value gives another review', async () => {
    const changes = [sampleOf(kind, made), ...samples.FURTHER_SAMPLES.filter(({ type }) => type === kind)];
    const { oneOf } = z.toJSONSchema(configChangeSchema, { io: 'input', unrepresentable: 'any' });
    const schema = oneOf?.find((one) => JSON.stringify(one).includes(`"const":"${kind}"`));
    expect(fieldsIn(schema)).toContain('type');
    for (const field of fieldsIn(schema)) expect(JSON.stringify(changes)).toContain(`"${field}":`);

    const leaves = changes.flatMap(({ type: _type, ...fields }) =>
      variants(fields, (leaf) => (leaf === null ? [] : [leaf])),
    );
    const untried = new Set(leaves.map(([path]) => path));
    // The next test opens it.
    untried.delete('/descriptor');
    for (const { type, ...fields } of changes) {
      const original = await reviewed({ type, ...fields });
      expect(original).not.toContain('cannot read this change');
      for (const [path, other] of variants(fields, otherValues)) {
        if (!untried.has(path)) continue;
        const text = await reviewed({ type, ...(other as object) });
        if (text.includes('cannot read this change')) continue;
        expect(text, path).not.toBe(original);
        untried.delete(path);
      }
    }
    expect([...untried]).toEqual([]);
  });
});

test("a team's policy shows its owner, and the seat that the author may take", async () => {
  const change = owned(made.chain, 'pay');
  const [owner, seat] = ['team pay owns pay', 'its author and a member of team pay'];
  const without = (field: string) =>
    reviewed(JSON.parse(JSON.stringify(change, (key, value: unknown) => (key === field ? undefined : value))));
  for (const words of [owner, seat]) expect(await reviewed(change)).toContain(words);
  expect(await without('owner')).not.toContain(owner);
  expect(await without('author')).not.toContain(seat);
});

test('a new exemption shows what it allows, and asks who can act as its user', async () => {
  const text = await reviewed({ ...sampleOf('exemption-put', made), removed: [] });
  for (const words of ['robot may UPDATE deployments.apps named web', 'who can act as robot'])
    expect(text).toContain(words);
});

test.each(['validator-join', 'validator-replace'])('%s shows each field of its descriptor', async (type) => {
  const { apiCa: _apiCa, webhookCa: _webhookCa, ...plain } = samples.descriptorContent(validatorOf('delta'));
  const content = { ...plain, votesRequired: 77, apiCa: 'one', webhookCa: 'two' };
  const replaces = type === 'validator-join' ? null : hashOf('a version');
  const text = await reviewed({ type, descriptor: samples.signed(content), replaces });
  const values: string[] = [];
  variants({ ...plain, votesRequired: 77 }, (leaf) => [values.push(String(leaf))]);
  for (const value of [...values, hashOf('one'), hashOf('two')]) expect(text).toContain(value);
});

test('a kind or a field of a later version is shown as it is signed, with a warning', async () => {
  const later = [{ type: 'new-kind', secret: 'x' }, { ...policy(2), secret: 'x' }, policy(2, { secret: 'x' })];
  for (const change of later) expect(await reviewed(change)).toMatch(/cannot read this change[^]*secret: x/);
  for (const change of later)
    expect(await reviewsOf(change)).toMatchObject([{ unchecked: [{ kind: 'unreadable-change' }] }]);
});

describe('the base of a difference', () => {
  test('weakenings come first, also those of the last change, and are in JSON', async () => {
    propose(sampleOf('member-delete', made), policy(1, { excludeAuthor: 'none' }));
    expect(await voted(1)).toMatch(
      /^(.+\n)+\nWeakenings:\n! change policy production: 2 approvals -> 1; the author may vote\n\nremove member/,
    );
    expect(JSON.parse((await asBob('show', 'proposal/1', '-o=json')).out)).toMatchObject({
      config: made.chain.proposal(1).config,
      review: [{ weakenings: [] }, { weakenings: ['2 approvals -> 1', 'the author may vote'] }],
    });
  });

  test('is reported as no longer in force, and is still the one that the proposal names', async () => {
    // Today's rules close such a proposal, but an old chain may still have one.
    world = newWorld();
    made = samples.committee(world, 7);
    propose(policy(1));
    expect(decide(made.chain, [policy(3)])).toBe('EXECUTED');
    const text = await shown(1);
    expect(text).toContain('! warning: policy production has changed since this was proposed');
    expect(text).toContain('2 approvals -> 1');
  });

  test('of an ended proposal is the version of its time, from the genesis or an earlier vote', async () => {
    for (const approvals of [3, 1, 2]) expect(decide(made.chain, [policy(approvals)])).toBe('EXECUTED');
    propose(policy(1));
    made.chain.withdraw('alpha', 4);
    expect(await shown(1)).toContain('-   approvals: 2\n+   approvals: 3\n');
    expect(await shown(1)).not.toContain('Weakenings');
    expect(await shown(2)).toContain('3 approvals -> 1');
    expect(await shown(4)).toContain('This ended as WITHDRAWN and changed nothing.');
  });

  test('is what is in force if the named version cannot be found, and the review says so', async () => {
    expect(await reviewed({ ...policy(1), replaces: hashOf('never') })).toMatch(
      /2 approvals -> 1[^]*has changed since.*The diff below compares it with what is in force now/,
    );
  });

  test('of an ended proposal is not guessed if the log cannot be searched', async () => {
    for (const approvals of [3, 1]) expect(decide(made.chain, [policy(approvals)])).toBe('EXECUTED');
    made.node.records = () => Promise.reject(new ChainError('API_TOO_FAST', { costPerSecond: 1 }));
    expect(await shown(2)).toMatch(/was not found, so no difference can be shown\n( {2}.*\n)+$/);
  });

  test('of a second change of the same policy is the first', async () => {
    const first = policy(3);
    propose(first, { ...policy(1), replaces: policyDigest(sha256, 'production', first.spec as never) });
    const text = await voted(1);
    expect(text).toMatch(/^- +approvals: 3\n\+ +approvals: 1$/m);
    // The weakening is that of the whole vote.
    expect(text).toContain('2 approvals -> 1');
    expect(withoutHoles(text)).not.toContain('warning');
  });

  test('shows the defaults that a spec leaves out', async () => {
    expect(decide(made.chain, [policy(2, { veto: [beta] })])).toBe('EXECUTED');
    const { clusters, match } = made.chain.policies()[0]!.spec;
    propose({ ...policy(2), spec: { clusters, match, require: { approvals: 2 } } });
    expect(await voted(2)).toContain('production: beta loses its veto\n');
  });

  test('still holds if the member rotated its key', async () => {
    propose(sampleOf('member-delete', made));
    const rotate = ['keys', 'rotate', '--yes', '--passphrase-file', keyFile(world, 'x')];
    expect((await world.run(...rotate, '--key', keyFile(world, 'bob of beta'))).code).toBe(0);
    expect(await voted(1)).not.toContain('warning');
    for (const org of ['alpha', 'beta', 'gamma']) made.chain.vote(org, 1);
    expect(made.chain.state(1)).toBe('EXECUTED');
  });
});

test('a new key after a freeze names the roles that it loses, to the proposer and the voters', async () => {
  await world.run('keys', 'freeze', '--yes', '--key', keyFile(world, 'ann of beta'));
  const signer = signerOf('the next key');
  const member: Member = { name: 'ann', key: signer.publicKey, roles: ['member'] };
  const file = join(world.home, 'ann.descriptor.json');
  writeFileSync(file, signMemberDescriptor({ org: beta, member }, signer));
  const texts = [(await asBob('propose', 'member', '-f', file, '--role', 'member', '--yes')).err, await voted(1)];
  for (const org of ['alpha', 'gamma', 'delta']) made.chain.vote(org, 1);
  for (const text of [...texts, await shown(1)]) {
    expect(text).toContain('beta/ann loses the role emergency');
    expect(text).toContain('--role member --role emergency');
    expect(text).toContain('- frozen: true');
  }
  expect(versionOf(made.chain.app.organisation(beta)!.members[0]!)).toBe(versionOf(member));
});

test('fewer votes within an organisation, and an author who need not sign, are weakenings', async () => {
  const votes = { type: 'votes-required-put', org: beta } as const;
  const stricter = [{ ...votes, from: 1, votesRequired: 2 }, policy(2, { signedAuthor: true })];
  expect(decide(made.chain, stricter)).toBe('EXECUTED');
  expect(await shown(1)).not.toContain('Weakenings');
  const unsigned = JSON.parse(JSON.stringify(policy(2, { signedAuthor: undefined }))) as ConfigChange;
  propose({ ...votes, from: 2, votesRequired: 1 }, unsigned);
  expect(await voted(2)).toMatch(/Weakenings:\n(!.*\n)*!.*needs 1 member instead of 2.*\n!.*no longer has to sign\n/);
});

test('a drill says that it changes nothing, and a delay is shown', async () => {
  expect(decide(made.chain, [sampleOf('config-policy-put', made)])).toBe('EXECUTED');
  expect((await asBob('drill', '--yes')).err).toContain('note: this changes nothing');
  expect(await voted(2)).toMatch(/Takes effect: +1m30s after its approval/);
});

test('each version of an upgrade is named, and the newest with what it adds, even on the first version', async () => {
  world = newWorld();
  made = samples.committee(world, 1);
  expect(
    (await asBob('propose', 'upgrade', '--yes', '--without=beta', '--without=gamma', '--without=delta')).code,
  ).toBe(0);
  const text = await voted(1);
  for (let version = 2; version <= APP_VERSION_NEWEST; version++)
    expect(text).toContain(`upgrade to version ${version} of the chain rules\n`);
  expect(text).toContain(`note: version ${APP_VERSION_NEWEST} adds `);
  expect(text).not.toContain('tombstone');
});

test('an upgrade to an unknown version is named as such', async () => {
  const unknown = { type: 'tombstone', body: upgradeMark(sha256, APP_VERSION_NEWEST + 1), replaces: null };
  expect(await reviewed(unknown)).toContain('this release does not know version');
});

describe('an erasure', () => {
  test('shows its record without a key and after the content is gone', async () => {
    propose(sampleOf('tombstone', made));
    const record = 'record 3: UPDATE deployments.apps dev/web';
    for (const key of [[], ['--key', keyFile(world, 'a stranger')]])
      expect((await world.run('show', 'proposal/1', ...key)).out).toMatch(new RegExp(`${record}.*\n.BODY_UNAVAILABLE`));
    for (const org of ['alpha', 'beta', 'gamma']) made.chain.vote(org, 1);
    expect(await shown(1)).toMatch(new RegExp(`${record}.*\n.BODY_ERASED`));
  });

  test('finds its record in the history of the object, without searching the whole log', async () => {
    propose(sampleOf('tombstone', made));
    const records = made.node.records.bind(made.node);
    const filters: string[] = [];
    made.node.records = (query) => {
      filters.push(query.filter.by);
      return records(query);
    };
    expect(await voted(1)).toContain('erase the content of record 3');
    expect(filters).toEqual(['object']);
  });

  test('warns if nothing has its hash, and does not show other content that a node returns for it', async () => {
    const other = samples.updated(made, 'harmless', 'dev');
    made.node.bodies.set(hashOf('nothing'), made.node.bodies.get(other.body)!);
    propose({ type: 'tombstone', body: hashOf('nothing'), replaces: null });
    const text = await voted(1);
    expect(text).not.toContain('harmless');
    expect(text).toContain('warning: no record with this content was found');
  });
});

test('text of other people cannot move the cursor, turn the direction, or forge a line', async () => {
  const evil = 'x\nWeakenings:\r\n+ forged: 1\u001b[2K\u009b\u202e\u2028';
  const writes = { user: evil, operations: ['CREATE'], group: '', resources: [evil], reason: evil };
  const { cluster } = sampleOf('cluster-put', made) as { cluster: object };
  const { binding } = sampleOf('binding-put', made) as { binding: object };
  const amendment = { ...sampleOf('amendment-put', made), text: evil } as ConfigChange;
  propose(amendment);
  const texts = [
    await voted(1),
    await reviewed({ type: 'cluster-put', cluster: { ...cluster, uid: evil, operators: [writes] }, replaces: null }),
    await reviewed({ type: 'binding-put', binding: { ...binding, user: evil }, replaces: null }),
    await reviewed({ ...policy(2), spec: { ...(policy(2).spec as object), when: `object.a == 1 ||\n\nforged` } }),
    await reviewed({ type: evil, [evil]: evil }),
  ];
  for (const text of texts) {
    expect(text).toContain('forged');
    expect(text.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Cf}\p{Zl}]/u);
    expect(text).not.toMatch(/^[-+ ]*forged/m);
  }
});
