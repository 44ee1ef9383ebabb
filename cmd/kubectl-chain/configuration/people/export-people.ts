/** `members export`: the file that `propose people` reads. It has the public keys themselves, so it needs no other files. */
import { isPasskey } from '../../../../src/types/passkey.ts';
import { withSession } from '../../core/chain/session.ts';
import type { KeyOptions, GlobalOptions } from '../../core/output/options.ts';
import { stringify } from '../../core/output/yaml.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { PASSKEY } from './people-file.ts';
import { listableMembers, ownMembers, ownTeams, presentPeople } from './present-people.ts';

type ExportOptions = GlobalOptions & KeyOptions & { readonly org?: string };

export async function exportPeople(terminal: Terminal, options: ExportOptions): Promise<void> {
  await withSession(terminal, options, async (session) => {
    const present = await presentPeople(session, options, options.org);
    const { org, cluster, bindings } = present;
    const people = listableMembers(org).map(({ name, key, chat, roles }) => {
      const own = bindings.filter((one) => one.cluster === cluster && one.org === org.name && one.member === name);
      const users = own.map(({ user }) => user).toSorted();
      return { name, key: isPasskey(key) ? PASSKEY : key, user: users.length > 1 ? users : users[0], chat, roles };
    });
    const teams = Object.fromEntries(ownTeams(present).map((team) => [team.name, ownMembers(present, team)]));
    terminal.stdout(stringify({ org: org.name, committee: org.committee, teams, people }, 'flow'));
  });
}
