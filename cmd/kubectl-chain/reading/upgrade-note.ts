import type { MemberRole } from '../../../src/types/chain.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { versionPutInForce } from '../chain/app-version.ts';
import { organisations } from '../chain/identity.ts';
import type { Session } from '../chain/session.ts';
import { printable } from '../terminal/printable.ts';

const RECEIPTS = `note: from this version on, the API server's audit log names the record of a change that no policy matches by \`transaction\`, not by \`height\` and \`leaf\`. Check scripts that read these annotations: docs/upgrade.md
`;

/** Roles without an effect before version 4 of the rules, and what they allow since. */
const POWERS: { readonly [R in MemberRole]?: string } = {
  operator: 'stop approved changes, and freeze the keys of colleagues',
  emergency: 'change objects without votes (break-glass)',
};

/** What voters must know if these changes activate a version of the rules; empty if there is nothing. */
export async function upgradeNote(session: Session, changes: readonly ConfigChange[]): Promise<string> {
  const versions = changes.flatMap((change) => (change.type === 'tombstone' ? versionPutInForce(change.body) : []));
  if (versions.includes(6)) return RECEIPTS;
  return versions.includes(4) ? powersNote(session) : '';
}

/** Who gets power by version 4. */
async function powersNote(session: Session): Promise<string> {
  const people = (await organisations(session)).flatMap(({ name: org, members }) =>
    members.map(({ name, roles }) => ({ who: `${org}/${name}`, roles })),
  );
  return Object.entries(POWERS)
    .map(([role, power]) => {
      const named = people.filter(({ roles }) => roles.some((one) => one === role)).map(({ who }) => who);
      return named.length === 0 ? '' : `note: from this version on, ${printable(named.join(', '))} may ${power}\n`;
    })
    .join('');
}
