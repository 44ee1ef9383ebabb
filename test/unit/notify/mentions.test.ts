import { expect, test } from 'vitest';
import * as sentences from '../../../src/client/sentences/without-votes.ts';
import { problemLine } from '../../../src/client/problems/problem.ts';
import { namingOf } from '../../../src/client/sentences/naming.ts';
import { controllerProblem } from '../../../src/notify/gate-problems.ts';
import { chat } from '../../../src/text/markdown.ts';
import { foundSentence } from '../../../src/client/sentences/findings.ts';
import { chatNameProblem, mentionInText } from '../../../src/config/chat-name.ts';
import { detailsOf } from '../../../src/modules/proposals/details.ts';
import { proposalText } from '../../../src/notify/proposal-notices.ts';
import { changesText, statementsOf } from '../../../src/notify/summary.ts';
import { SOURCE_URL_PATTERN } from '../../../src/schema/source.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import { seededRandom } from '../../seed.ts';
import { alone, changeOf, CLUSTER } from '../state-machine/test-chain.ts';
import { ACTIVE_IN_CODE, CODE_SPAN } from '../text/chat-syntax.ts';

const PIECES = [
  ...['@', '@here', '@channel', '@everyone', '@all', 'all', 'here', 'bob', 'U1', '<', '>', '<!here>', '<@U1>', '<@&1>'],
  ...['<users/all>', 'users/', '1', '<at>', '</at>', '&lt;', '&#64;', '＠', '[', ']', '(', ')', ' (x)', ' -> ', '|'],
  ...['https', ':', '/', '//', 'www', '.', 'evil', 'com', 'mailto:', ' ', '\n', '\u200b', '\u202e', '\ud83d', 'é'],
  ...['"', '`', '_', '*', '-', '#', '~', '!', '\\', '{{'],
];
/** What some chat reads as a mention, a link, an entity or a new line. */
const ACTIVE =
  /[@＠<`\n\u200b\u202e]|&#?\w+;|(?<![\p{L}\d])#\p{L}|~\S|\{\{|\]\(|:\/\/|(?<![a-z])mailto:[^ ]|\w\.com\b|www\.\w/u;

const random = seededRandom();
const hostile = (): string => Array.from({ length: random.between(1, 6) }, () => random.pick(PIECES)).join('');

test("other people's text mentions nobody and disguises no link, in any sentence", () => {
  const chain = alone().ready();
  const proposal = chain.proposal(chain.review(changeOf('v2')).result.proposal ?? 0);
  const change = detailsOf([{ ...changeOf('v2'), binding: 'diff' }])!.changes[0]!;
  const w = namingOf(2, 2);
  const org = 'alpha' as OrgId;
  for (let round = 0; round < 500; round += 1) {
    const place = { group: hostile(), resource: hostile(), namespace: hostile(), name: hostile() };
    const match = [{ resources: [place], namespaces: [hostile()], names: [hostile()] }];
    const words = { member: hostile(), reason: hostile(), incident: hostile(), scope: hostile() };
    const act = { id: 1, org, ...words, match, cluster: 'main', clusters: [hostile()], until: '2027-01-01T00:00:00Z' };
    const objects = [{ ...place, uid: '', resourceVersion: '', reason: 'no-record', by: [] } as const];
    const binding = { cluster: CLUSTER, user: hostile(), org, member: hostile() };
    const config = [{ type: 'binding-put', binding, replaces: null } as const];
    const texts = [
      sentences.brakeSentence(act, w),
      sentences.plannedBrakeSentence(act, w),
      sentences.breakGlassSentence({ ...act, usesLeft: 1, uses: 0 }, w),
      sentences.accessSentence(
        { ...act, grant: { ...act, verbs: ['exec'], namespaces: [hostile()], names: [hostile()] } as never },
        w,
      ),
      sentences.incidentSentence({ ...act, records: [1] }, w),
      foundSentence({ ...act, kind: 'impersonation', subject: hostile(), state: 'SEEN', objects }, w),
      proposalText({ ...proposal, requester: { user: hostile(), org, member: null } }, w),
      changesText(proposal, [{ ...change, ...place, paths: [hostile(), hostile()] }], w, chain.app),
      changesText({ ...proposal, title: hostile() }, [], w, chain.app),
      changesText({ ...proposal, cluster: '', config }, [], w, chain.app),
      statementsOf({ ...proposal, reason: hostile() }),
      problemLine(controllerProblem({ user: hostile(), refusals: 3, namespaces: [hostile()], needs: 'exemption' })),
    ].map((text) => chat(text));
    expect(texts.filter((text) => ACTIVE.test(text.replaceAll(CODE_SPAN, '')))).toEqual([]);
    expect(texts.flatMap((text) => text.match(CODE_SPAN) ?? []).filter((span) => ACTIVE_IN_CODE.test(span))).toEqual(
      [],
    );
    const url = `https://git.example/${hostile()}`;
    if (SOURCE_URL_PATTERN.test(url))
      expect(chat(statementsOf({ ...proposal, source: { url } }))).not.toMatch(/[@<>[\]|;]/);
  }
});

test('a chat name mentions one person, and carries nothing else', () => {
  for (let round = 0; round < 5_000; round += 1) {
    const mention = mentionInText(hostile());
    if (mention !== undefined)
      expect(mention).toMatch(/^(<@[A-Z\d]+>|<users\/\d+>|@(?!(all|here|channel|everyone)\b)[\w.-]+)$/);
  }
  const everybody = [
    '@all',
    '@Here',
    '@all.',
    '@channel_',
    '@everyones',
    '<!here>',
    '<users/all>',
    'users/all',
    '<@&1>',
  ];
  for (const format of ['text', 'teams', 'json'])
    for (const name of [...everybody, '@bob @all', '@bob\n', '<@U1|x>', 'https://evil.example', '<at>x</at>', ''])
      expect(chatNameProblem(format, name), name).toBeDefined();
  expect(['U024BE7LH', '<@U1>', '@allan', 'users/12'].map(mentionInText)).toEqual([
    '<@U024BE7LH>',
    '<@U1>',
    '@allan',
    '<users/12>',
  ]);
});
