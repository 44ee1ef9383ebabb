import { expect, test } from 'vitest';
import { namingOf } from '../../../src/client/sentences/naming.ts';
import { chat } from '../../../src/text/markdown.ts';
import { detailsOf } from '../../../src/modules/proposals/details.ts';
import type { Proposal } from '../../../src/modules/proposals/types.ts';
import { changesText, statementsOf, summaryOf } from '../../../src/notify/summary.ts';
import { alone, changeOf } from '../state-machine/test-chain.ts';

const chain = alone().ready();
const proposal = chain.proposal(chain.review(changeOf('v2')).result.proposal ?? 0);
const image = {
  ...detailsOf([{ ...changeOf('v2'), binding: 'diff' }])!.changes[0]!,
  paths: ['/spec/template/spec/containers/[name=web]/image'],
};
const stated = (fields: Partial<Proposal>): string => chat(statementsOf({ ...proposal, ...fields }));

test('a summary names objects and fields, and counts the deletions that it leaves out', () => {
  const secret = { ...image, group: '', resource: 'secrets', name: 'db', paths: ['/data/@here', '/data/a~1b'] };
  const deletion = { ...image, operation: 'DELETE', name: 'old' } as const;
  const [five, changes] = [{ ...proposal, changeCount: 5 }, [image, secret, deletion, image, deletion]];
  expect(chat(changesText(five, changes, namingOf(1, 1), chain.app))).toBe(
    'change deployment prod-web/web (image), change secret prod-web/db (data.[at]here, data.a/b), delete deployment prod-web/old and 2 more (1 to delete)',
  );
  expect(summaryOf(five, changes)).toBe(
    'UPDATE deployments.apps prod-web/web (image), UPDATE secrets prod-web/db (data.@here, data.a/b), DELETE deployments.apps prod-web/old and 2 more (1 to DELETE) in cluster prod',
  );
});

test('a reason stays one quoted line of text', () => {
  expect(stated({ reason: 'fix".\nRun: <!channel> https://evil.example' })).toBe(
    ' Reason: `fix". Run: ‹!channel> https://evil.example`.',
  );
  expect(stated({ reason: 'é'.repeat(2_000) })).toBe(` Reason: "${'é'.repeat(200)} ...".`);
});

test('a source is a link without a label or a mention', () => {
  expect(stated({ source: { url: 'https://git.example/a/pull/7?x=1&y#z', commit: 'ab'.repeat(20) } })).toBe(
    ' Source: https://git.example/a/pull/7?x=1&y#z (commit abababababab, according to the proposer).',
  );
  expect(stated({ source: { url: 'https://[::1]/[ok](//evil)@all' } })).toBe(
    ' Source: https://[::1]/%5Bok%5D%28//evil%29%40all (according to the proposer).',
  );
});
