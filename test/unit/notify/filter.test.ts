import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  receiverEdits,
  withReceivers,
  type ReceiverFlags,
} from '../../../cmd/kubectl-chain/installation/node/receivers/flags.ts';
import { DEFAULT_VALUES, patched } from '../../../cmd/kubectl-chain/installation/node/values.ts';
import { EVENT_TYPES } from '../../../src/config/receiver-filter.ts';
import { receiversSchema } from '../../../src/config/receiver.ts';
import { isConcerned } from '../../../src/notify/filter.ts';

const url = 'https://chat.example';
const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

test.each([
  [{ events: ['votes'] }, 'unknown kind of event; the kinds are proposal, '],
  [{ events: ['brake.used'] }, 'must be brake, or one of brake.open, brake.closed'],
  [{ events: [] }, 'would get nothing'],
  [{ namespaces: [] }, 'would get nothing'],
  [{ namespaces: ['Shop'] }, 'must be the name of a namespace'],
  [{ teams: ['pay-*'] }, 'must be the name of a team'],
  [{ namespaces: ['shop'], events: ['volume'] }, 'none of the chosen events has a namespace'],
  [{ format: 'heartbeat', events: ['brake'] }, 'gets no events'],
  [{ format: 'text', chatNames: { bob: 'bob' } }, 'must name one person'],
  [{ format: 'teams', chatNames: { bob: '@bob' } }, 'signs in to Teams'],
])('a receiver with %j is refused', (fields, problem) => {
  expect(receiversSchema.safeParse([{ url, ...fields }]).error?.issues[0]?.message).toContain(problem);
});

test('a second receiver with the same address and format cannot have a filter of its own', () => {
  expect(receiversSchema.safeParse([{ url }, { url }]).success).toBe(true);
  expect(receiversSchema.safeParse([{ url }, { url, events: ['brake'] }]).error?.issues[0]?.path).toEqual([1]);
});

test('a pattern of a receiver meets the pattern of a brake if some namespace fits both', () => {
  const meets = (theirs: string): boolean => isConcerned({ namespaces: ['shop-*'] }, [theirs]);
  expect(['*', 'shop-eu', '*-eu', 's*', 'shop', 'cart-*'].filter(meets)).toEqual(['*', 'shop-eu', '*-eu', 's*']);
});

test('the reference and the chart know the same events as the node', () => {
  const documented = [...read('docs/reference/events.md').matchAll(/^\| (`\w+\.\w+`.*?) \|/gm)].flatMap(
    ([, cell = '']) => {
      const [first = '', ...others] = cell.replaceAll('`', '').split(', ');
      return [first, ...others.map((type) => first.split('.', 1)[0] + type)];
    },
  );
  const known = [...EVENT_TYPES].flatMap(([kind, types]) => types.map((type) => `${kind}.${type}`));
  expect(documented.toSorted()).toEqual([...known, 'node.test'].toSorted());
  const chart = read('manifests/chart/templates/_receivers.tpl');
  for (const [kind, types] of EVENT_TYPES) expect(chart).toContain(`"${kind}" "${types.join(' ')}"`);
});

test('node set changes the filters and chat names of a receiver, and keeps the rest', () => {
  const chat = { urlFile: '/notify/chat', format: 'text', events: ['brake'], chatNames: { ann: 'U1', bob: 'U2' } };
  const values = patched(DEFAULT_VALUES, { org: 'acme', notify: { receivers: [chat] } });
  const set = (flags: ReceiverFlags) =>
    withReceivers(values, receiverEdits({ receiver: ['chat'], ...flags })!).notify.receivers;
  expect(set({ onlyNamespaces: 'shop,cart' })).toEqual([{ ...chat, namespaces: ['shop', 'cart'] }]);
  expect(set({ onlyTeams: 'pay' })).toEqual([{ ...chat, teams: ['pay'] }]);
  expect(set({ onlyEvents: '', chatName: ['ann=', 'cat=@cat'] })).toEqual([
    { ...chat, events: undefined, chatNames: { bob: 'U2', cat: '@cat' } },
  ]);
  expect(() => set({ onlyEvents: 'brake,votes' })).toThrow('--only-events votes: unknown kind of event');
  expect(() => set({ chatName: ['bob=@here'] })).toThrow('--chat-name bob: must name one person');
  expect(() => set({ receiver: ['other'], onlyEvents: 'brake' })).toThrow('there is no receiver other');
  expect(() => set({ receiver: [], onlyEvents: 'brake' })).toThrow('need --receiver NAME');
});
