/** What `join` can check of the chain creator's statements about the person who runs it. The fingerprint cannot: it is the same for all, whatever they are. */
import { join } from 'node:path';
import { tell } from '../../core/terminal/tell.ts';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { descriptorOf, keyNames } from '../../core/chain/signing-key.ts';
import { currentUser } from '../../core/cluster/current-user.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { homeFolder, keysFolder } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import type { Invitation, Terms } from './exchange.ts';

export async function checkOwnMembership(
  terminal: Terminal,
  { nodes, genesis }: Invitation,
  present: Terms | undefined,
  options: GlobalOptions,
): Promise<void> {
  const home = homeFolder(terminal.env);
  const keys = keyNames(home).map((name) => descriptorOf(join(keysFolder(home), `${name}.descriptor.json`)));
  const orgs = present?.orgs ?? nodes.map(({ org, members }) => ({ name: org, members }));
  const { bindings } = present ?? genesis;
  for (const { name: org, members } of orgs) {
    const ids = keys.filter((key) => key.org === org).map(({ keyId }) => keyId);
    const own = members.filter(({ key }) => key !== undefined && ids.includes(keyIdOf(key)));
    const namesake = members.find(({ name }) => keys.some((key) => key.org === org && key.member === name));
    if (ids.length > 0 && own.length === 0)
      tell(
        terminal,
        namesake === undefined
          ? `note: you are not listed as a member of ${org}. Once a vote has added you, \`kubectl chain whoami\` will show it`
          : `warning: none of your keys belongs to a member of ${org}, and ${namesake.name} is listed with a different key. Unless you have replaced that key, somebody else may be able to vote as you. Compare it with \`kubectl chain keys list\``,
      );
    for (const { name, roles } of own) {
      tell(terminal, `You are ${orgs.length === 1 ? name : `${org}/${name}`} (${roles.join(', ')}).`);
      const users = bindings.filter((one) => one.org === org && one.member === name).map(({ user }) => user);
      const actual = users.length === 0 ? undefined : await currentUser(terminal, options);
      const doubt =
        actual === undefined ? 'no API server could confirm that this is you' : `you are logged in as ${actual}`;
      for (const user of users)
        tell(
          terminal,
          user === actual
            ? `The API server confirms your Kubernetes user ${user}.`
            : `warning: changes by the Kubernetes user ${user} count as yours, but ${doubt}. Check --context, or correct the mapping with \`kubectl chain propose binding\``,
        );
    }
  }
}
