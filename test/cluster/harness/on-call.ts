import { parseJson } from '../../../src/codec/index.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { orgKey } from '../../../src/execution/state-keys.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import type { Member, Organisation } from '../../../src/types/chain.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import type { Committee } from './committee.ts';

/** Gives alice the role emergency. */
export async function putOnCall(committee: Committee): Promise<void> {
  const org = 'alpha' as OrgId;
  const { values } = await committee.reader.state([orgKey(org)]);
  const { members } = parseJson(values.get(orgKey(org))!) as unknown as Organisation;
  const alice = members.find(({ name }) => name === 'alice')!;
  if (alice.roles.includes('emergency')) return;
  const member: Member = { ...alice, roles: [...alice.roles, 'emergency'] };
  const replaces = versionHash(nativeBackend.sha256, alice);
  const change: ConfigChange = { type: 'member-put', org, member, replaces };
  await committee.approve(await committee.proposeConfig('bob', [change]), ['alice', 'bob', 'carol'], 'EXECUTED');
}
