import { expect, test } from 'vitest';
import { withEnlisted } from '../../../../cmd/kubectl-chain/installation/founding/enlist-plan.ts';
import { announcedClient, concealedUrl, hookClientHash } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';

const { sha256 } = nativeBackend;
const orgsIn = (letters: string) => (letters.match(/\w/g) ?? []) as OrgId[];

// Each letter is an organisation, and each word a hook.
test.each([
  ['p', 'q', 'p q'],
  ['p', 'qrs', 'pq rs'],
  ['p q', 'r', 'pr q'],
  ['pr q', 's', 'pr qs'],
  ['pqt rsu', 'v', 'pqtv rsu'],
  ['pqt rs', 'uv', 'pqt rs uv'],
])('P8: the hooks "%s" and the newcomers %s give "%s", also when repeated', (before, newcomers, after) => {
  const hooks = before.split(' ').map((word, i) => ({ name: 'abc'.charAt(i), orgs: orgsIn(word) }));
  const committee = orgsIn(before + newcomers);
  const record = withEnlisted(
    { name: 'main' as ClusterId, uid: '', hooks, observers: orgsIn(before) },
    orgsIn(newcomers),
    committee,
  );
  expect(record.hooks.map(({ orgs }) => orgs.join('')).join(' ')).toBe(after);
  expect(record.observers).toEqual(committee);
  expect(withEnlisted(record, orgsIn(newcomers), committee)).toEqual(record);
});

test('P1: a concealed announcement hides only the secret, and fits only its own address and authority', () => {
  const client = { url: 'https://hook.chain.svc:443/admit/secret-of-22-or-more-chars', caBundle: 'Y2E=' };
  const concealed = { ...client, url: concealedUrl(client.url, sha256) };
  const hash = hookClientHash(concealed, sha256);
  expect(concealed.url).toMatch(/^https:\/\/hook\.chain\.svc:443\/admit\/sha256-[0-9a-f]{64}$/);
  const service = { name: 'hook', namespace: 'chain', path: '/admit/secret-of-22-or-more-chars' };
  expect(announcedClient({ service, caBundle: client.caBundle }, [hash], sha256)).toBe(hash);
  for (const other of [
    concealed,
    { ...client, caBundle: '' },
    { ...client, url: client.url.replace('admit', 'record') },
  ])
    expect(announcedClient(other, [hash], sha256)).toBeUndefined();
});
