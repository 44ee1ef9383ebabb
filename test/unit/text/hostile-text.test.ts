/** Puts hostile text into every field that somebody else controls, and checks what the three renderers make of the real reviews and notices. */
import { beforeAll, describe, expect, test } from 'vitest';
import { identityOf } from '../../../cmd/kubectl-chain/core/chain/identity.ts';
import { withSession } from '../../../cmd/kubectl-chain/core/chain/session.ts';
import type { KeyOptions } from '../../../cmd/kubectl-chain/core/output/options.ts';
import { sourcesOf } from '../../../cmd/kubectl-chain/core/proposals/sources.ts';
import { encodeDetails, hashOfDetails } from '../../../src/modules/proposals/details.ts';
import { emergenciesOf } from '../../../src/notify/emergencies.ts';
import { listsOf, noticeOf } from '../../../src/notify/notices.ts';
import { buildReview } from '../../../src/review/build-review.ts';
import { reviewPage } from '../../../src/review/html/page.ts';
import { withContents } from '../../../src/review/proposal/contents.ts';
import { reviewMarkdown } from '../../../src/review/proposal/markdown.ts';
import type { Review } from '../../../src/review/review.ts';
import { loadWithRights } from '../../../src/review/rights/load.ts';
import { noteLines, reviewLines } from '../../../src/review/terminal/review.ts';
import { chat } from '../../../src/text/markdown.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { seededRandom } from '../../seed.ts';
import { attested, type Written } from '../cmd/chain-fixtures.ts';
import { cleanUp, keyFile, terminalOf } from '../cmd/fake-terminal.ts';
import { Audited, gated } from '../cmd/report/quarter.ts';
import { CLUSTER, genesisOf, sha256, signerOf } from '../state-machine/test-chain.ts';
import { ACTIVE_IN_CODE, CODE_SPAN } from './chat-syntax.ts';

cleanUp();

const ROUNDS = 3;
const ATTACKS = [
  ...['\u001b[2J', '\u009b1A', '\u001b]8;;x\u0007', '\b', '\u202e', '\u2066', '\u200b', '\u2028', 'שלום', '価格'],
  ...[
    '! FORGED',
    '\n! FORGED',
    '\r! FORGED',
    ' ! FORGED FORGED FORGED FORGED FORGED',
    '\n~20 shirts folded',
    '~20 shirts folded',
  ],
  ...['```', '\n```\n', '`', '\n/merge', '"', '@all', '<!here>', '<@U1>', '&#64;all', ' #general', '{{DATE(0)}}'],
  ...['[x](https://evil.example)', 'www.evil.example', '<img src=x onerror=y>', '" onclick="y', '</script>', '<!--'],
];
const SOURCE = "https://git.example/[x](y)@all'";
const [alpha, beta] = ['alpha' as OrgId, 'beta' as OrgId];
const random = seededRandom();

/** It ends with the name of its field, so that a test can tell that the field was shown at all. */
const hostile = (field: string): string =>
  `${Array.from({ length: random.between(2, 5) }, () => random.pick(ATTACKS)).join('')} ${field}Field`;

/** The chain refuses control characters in some fields, and white space and brackets in the patterns of a policy. */
const glob = (field: string): string => hostile(field).replaceAll(/[\s[\]{}]/g, '');
const oneLine = (field: string): string => hostile(field).replaceAll(/\p{Cc}/gu, '');

function request(
  group: string,
  kind: string,
  old: JsonObject | null,
  changed: JsonObject,
  username = hostile('requester'),
): Written {
  const [name, namespace] = [hostile('name'), 'prod-web'];
  const object = (content: JsonObject, labels: JsonObject): JsonObject => ({
    apiVersion: group === '' ? 'v1' : `${group}/v1`,
    kind,
    metadata: { name, namespace, labels, ...(old && { uid: 'uid-1', resourceVersion: '1' }) },
    ...content,
  });
  return attested({
    uid: 'review',
    kind: { group, version: 'v1', kind },
    resource: { group, version: 'v1', resource: `${kind.toLowerCase()}s` },
    name,
    namespace,
    operation: old === null ? 'CREATE' : 'UPDATE',
    userInfo: { username, groups: [] },
    object: object(changed, { [hostile('labelKey')]: hostile('label') }),
    oldObject: old && object(old, {}),
    dryRun: false,
    options: { kind: old === null ? 'CreateOptions' : 'UpdateOptions', apiVersion: 'meta.k8s.io/v1' },
  });
}

function workload(): JsonObject {
  const env = [{ name: hostile('variable'), value: hostile('value') }];
  const container = {
    image: hostile('image'),
    args: [hostile('argument')],
    env,
    securityContext: { privileged: true },
  };
  const volumes = [{ name: 'host', hostPath: { path: hostile('path') } }];
  const spec = {
    containers: [{ name: hostile('container'), ...container }],
    volumes,
    serviceAccountName: hostile('account'),
  };
  return { spec: { template: { spec } } };
}

/** Proposal 1 changes objects, 2 is a refused request, 3 changes the configuration, and 4 ratifies a break-glass. */
function hostileChain(): Audited {
  const [author, voter, login] = [hostile('author'), hostile('voter'), hostile('login')];
  const spec = { clusters: ['*'], match: [{ namespaces: ['prod-*'] }], require: { approvals: 2 } };
  const genesis = genesisOf({ policies: [{ name: 'production', spec }] });
  const memberOf = (name: string, org: string) =>
    ({ name, key: signerOf(`${name} of ${org}`).publicKey, roles: ['member', 'emergency'] }) as const;
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: [...org.members, memberOf(org.name === alpha ? author : voter, org.name)],
  }));
  const bindings = [{ cluster: CLUSTER, user: login, org: alpha, member: author }];
  const audited = new Audited(...gated({ ...genesis, orgs, bindings }));
  const { chain, node } = audited;

  const key = hostile('key');
  const binding = {
    subjects: [{ kind: 'User', name: hostile('subject') }],
    roleRef: { kind: 'ClusterRole', name: hostile('role') },
  };
  const written = [
    request('apps', 'Deployment', workload(), workload()),
    request('', 'ConfigMap', { data: { [key]: `a\n${hostile('old')}` } }, { data: { [key]: `a\n${hostile('new')}` } }),
    request('rbac.authorization.k8s.io', 'RoleBinding', null, binding),
  ];
  const refused = request('apps', 'Deployment', null, workload());
  const urgent = request('apps', 'Deployment', workload(), workload(), login);
  for (const { change, body } of [...written, refused, urgent]) node.bodies.set(change.bodyHash, body);
  const changes = written.map(({ change }) => change);
  const details = encodeDetails(chain.details(changes));
  node.bodies.set(hashOfDetails(details, sha256), details);

  const terms = { member: author, reason: hostile('reason'), source: { url: SOURCE } };
  const verdicts = [chain.propose(alpha, changes, terms)];
  chain.held(1).review(refused.change);
  const match = [{ namespaces: [glob('namespace')], names: [glob('pattern')] }];
  const policy = { ...spec, match, exclude: [{ users: [glob('exempt')] }] };
  const mapping = { cluster: CLUSTER, user: hostile('user'), org: alpha, member: author };
  const by = { org: beta, member: voter };
  verdicts.push(
    chain.held(2).configure(
      alpha,
      [
        { type: 'policy-put', name: 'production', spec: policy, replaces: chain.policies()[0]?.digest ?? null },
        { type: 'member-put', org: alpha, member: memberOf(hostile('member'), alpha), replaces: null },
        { type: 'binding-put', binding: mapping, replaces: null },
      ],
      author,
    ),
    chain.vote(beta, 1, { member: voter, choice: 'reject', reason: hostile('objection') }),
    chain.vote('gamma', 1, { member: voter, reason: hostile('approval') }),
    chain.verdict({ kind: 'comment', ...by, nonce: 'comment', proposal: 1, text: hostile('comment') }),
    chain.verdict({
      kind: 'brake',
      ...by,
      nonce: 'brake',
      clusters: ['*'],
      match: [{}],
      reason: oneLine('brake'),
      forMs: 60_000,
    }),
  );
  const scope = [{ resources: [{ group: 'apps', resource: 'deployments' }], namespaces: ['prod-web'] }];
  const open = { cluster: CLUSTER, match: scope, incident: oneLine('incident'), forMs: 60_000, uses: 1 };
  verdicts.push(chain.verdict({ kind: 'breakglass', org: alpha, member: author, nonce: 'open', open }));
  chain.review(urgent.change);
  expect(verdicts.filter((verdict) => !verdict.startsWith('DONE'))).toEqual([]);
  return audited;
}

const REVIEW_FIELDS = [
  ...['author', 'voter', 'reason', 'objection', 'approval', 'comment', 'requester', 'name', 'labelKey', 'label', 'key'],
  ...['old', 'new', 'variable', 'value', 'image', 'argument', 'container', 'path', 'account', 'subject', 'role'],
  ...['incident', 'namespace', 'pattern', 'exempt', 'member', 'user'],
];
const missingIn = (texts: readonly string[], fields: readonly string[]): readonly string[] =>
  fields.filter((field) => !texts.some((text) => text.includes(`${field}Field`)));

const HIDDEN = /(?!\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;
/** A line that hostile text has begun, after a line break of its own or where we wrapped it. */
const FORGED_LINE = /^(?:! )?FORGED|^(?:~20 )?shirts|^\w+Field/;

const activeLines = (screen: string): readonly string[] =>
  screen.split('\n').filter((line) => HIDDEN.test(line) || FORGED_LINE.test(line));

/** Reads fences and code spans as CommonMark does, and returns what a forge would interpret. */
function activeMarkdown(page: string): readonly string[] {
  let isInBlock = false;
  return page.split('\n').filter((line) => {
    if (isInBlock ? /^ {0,3}`{3,} *$/.test(line) : /^```\w+$/.test(line)) isInBlock = !isInBlock;
    else if (isInBlock) return HIDDEN.test(line) || FORGED_LINE.test(line) || /^ {0,3}\//.test(line);
    else return /Field|FORGED|[`@<[&\p{Cc}\p{Cf}]/u.test(line.replaceAll(/(?<!`)`[^`\p{Cc}\p{Cf}]+`(?!`)/gu, ''));
    return false;
  });
}

const ELEMENTS = 'html|head|meta|title|style|body|article|header|section|h[1-3]|p|d[ltd]|ul|li|blockquote|details|summary|div|span|ins|del|b|br|bdi|code|time'; // prettier-ignore
const OWN_TAG = new RegExp(
  `^<(?:!doctype html|/?(?:${ELEMENTS})(?: open| (?:class|lang|charset|name|content|http-equiv|datetime)="[^"<]*")*/?)>$`,
);

const activeHtml = (page: string): readonly string[] => [
  ...(page.match(/<[^>]*>/g) ?? []).filter((tag) => !OWN_TAG.test(tag) || tag.includes('Field')),
  ...(page.match(new RegExp(HIDDEN, 'gu')) ?? []),
  ...(page.replaceAll(/<bdi>[^<]*<\/bdi>/g, '').match(/\p{Script=Hebrew}+/gu) ?? []),
];

/** What some chat reads as a mention, a link, an entity, code or a new line. */
const ACTIVE_IN_CHAT = /[@<`\p{Cc}\p{Cf}\p{Zl}]|&#?\w+;| #\p{L}|~\S|\{\{|\]\(|:\/\/|\w\.example|www\./u;

function chatMessages({ chain, node }: Audited): readonly string[] {
  const nowMs = chain.nowMs + 30_000;
  const keys = listsOf(chain.app).flatMap(({ name, last }) =>
    Array.from({ length: last }, (_, i) => `${name}/${i + 1}`),
  );
  const notices = [
    ...keys.flatMap((key) => noticeOf(chain.app, key, alpha, nowMs, ({ details }) => node.bodies.get(details)) ?? []),
    ...emergenciesOf(chain.app, alpha, nowMs, () => []).values(),
  ];
  return notices.map(({ message }) => chat(message().text, nowMs));
}

/** Of each proposal, the brief one and the full one. */
function reviewsOf({ world }: Audited): Promise<readonly Review[]> {
  const options: KeyOptions = { key: keyFile(world, 'ann of delta') };
  return withSession(terminalOf(world), options, async (session) => {
    const { clusters: _clusters, ...sources } = sourcesOf(session, await identityOf(session, options));
    const reviews: Review[] = [];
    for (const id of [1, 2, 3, 4]) {
      const read = await withContents(sources, await loadWithRights(sources.reader, id));
      for (const isFull of [false, true]) reviews.push(await buildReview(sources, read, { isFull }));
    }
    return reviews;
  });
}

describe.each(Array.from({ length: ROUNDS }, (_, i) => i + 1))('hostile text, round %i', () => {
  let audited: Audited;
  let reviews: readonly Review[];

  beforeAll(async () => {
    audited = hostileChain();
    reviews = await reviewsOf(audited);
  });

  test('cannot move the cursor or begin a line in a terminal', () => {
    const screens = reviews.map((review) => [...reviewLines(review), ...noteLines(review)].join('\n'));
    expect([screens.flatMap(activeLines), missingIn(screens, REVIEW_FIELDS)]).toEqual([[], []]);
  });

  test('cannot leave its code block in a pull request', () => {
    const pages = reviews.map((review) => reviewMarkdown(review));
    expect([pages.flatMap(activeMarkdown), missingIn(pages, REVIEW_FIELDS)]).toEqual([[], []]);
  });

  test('adds no element to a page, and cannot reorder its neighbours', async () => {
    const { out } = await audited.world.run('show', 'proposal/1', '-o=html');
    expect(out).toContain('<title>Review of proposal/1</title>');
    const pages = [out, ...reviews.map(reviewPage)];
    expect([pages.flatMap(activeHtml), missingIn(pages, REVIEW_FIELDS)]).toEqual([[], []]);
  });

  test('does not make a review say that something is folded', () => {
    expect(reviews.flatMap(({ notes }) => notes).filter(({ kind }) => kind === 'folded')).toEqual([]);
  });

  test('mentions nobody in a chat, and disguises no link', () => {
    const messages = chatMessages(audited).map((text) => text.replace('https://git.example/', ''));
    expect(messages.filter((text) => ACTIVE_IN_CHAT.test(text.replaceAll(CODE_SPAN, '')))).toEqual([]);
    const quotations = messages.flatMap((text) => text.match(CODE_SPAN) ?? []);
    expect(quotations.filter((text) => ACTIVE_IN_CODE.test(text))).toEqual([]);
    expect(
      missingIn(messages, ['author', 'voter', 'reason', 'comment', 'requester', 'name', 'brake', 'incident']),
    ).toEqual([]);
  });
});
