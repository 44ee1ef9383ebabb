/** What `join` can check of the chain creator's statements about the person who runs it. The fingerprint cannot: it is the same for all, whatever they are. */
import { join } from 'node:path';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { descriptorOf, keyNames } from '../../core/chain/signing-key.ts';
import { currentUser } from '../../core/cluster/current-user.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { homeFolder, keysFolder } from '../../core/terminal/home.ts';
import { printable } from '../../core/terminal/printable.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import type { Invitation, Terms } from './exchange.ts';

export async function checkOwnMembership(
  terminal: Terminal,
  { nodes, genesis }: Invitation,
  present: Terms | undefined,
  options: GlobalOptions,
): Promise<void> {
  const say = (line: string): void => terminal.stderr(`${printable(line)}\n`);
  const home = homeFolder(terminal.env);
  const keys = keyNames(home).map((name) => descriptorOf(join(keysFolder(home), `${name}.descriptor.json`)));
  const orgs = present?.orgs ?? nodes.map(({ org, members }) => ({ name: org, members }));
  const { bindings } = present ?? genesis;
  for (const { name: org, members } of orgs) {
    const ids = keys.filter((key) => key.org === org).map(({ keyId }) => keyId);
    const own = members.filter(({ key }) => key !== undefined && ids.includes(keyIdOf(key)));
    const namesake = members.find(({ name }) => keys.some((key) => key.org === org && key.member === name));
    if (ids.length > 0 && own.length === 0)
      say(
        namesake === undefined
          ? `note: you are not among these members of ${org}. Once a vote has added you, \`kubectl chain whoami\` says so`
          : `warning: no member of ${org} has a key of yours, and ${namesake.name} has another one. Unless you have replaced that key, somebody else may vote as you: compare with \`kubectl chain keys list\``,
      );
    for (const { name, roles } of own) {
      say(`You are ${org}/${name} (${roles.join(', ')}).`);
      const users = bindings.filter((one) => one.org === org && one.member === name).map(({ user }) => user);
      const actual = users.length === 0 ? undefined : await currentUser(terminal, options);
      const doubt = actual === undefined ? 'no API server confirms that this is you' : `you are ${actual}`;
      for (const user of users)
        say(
          user === actual
            ? `The API server confirms your Kubernetes user ${user}.`
            : `warning: the Kubernetes user ${user} acts in your name, and ${doubt}. Check --context, or correct it with \`kubectl chain propose binding\``,
        );
    }
  }
}
