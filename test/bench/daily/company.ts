/** A company that grows: its people, teams and namespaces. `history.ts` gives it a past. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeMemberKey } from '../../../cmd/kubectl-chain/keys/key-files.ts';
import { decodePrivateKeyPem, decodeSeedPem, encodePrivateKeyPem } from '../../../src/crypto/pem.ts';
import { teamRule } from '../../../src/governance/teams/owners.ts';
import { idOf } from '../../../src/governance/teams/roster.ts';
import { organisations } from '../../../src/review/chain/state-documents.ts';
import { withoutMutators } from '../../../src/review/configuration/policies/cluster-wide.ts';
import { standardSpec } from '../../../src/review/configuration/policies/standard-spec.ts';
import type { ClusterId, OrgId } from '../../../src/types/brand.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { decide } from '../../../tools/playground/engine.ts';
import { COMPANY } from '../../../tools/playground/organisations.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import type { Playground } from '../../../tools/playground/playground.ts';
import { succeeded } from '../../../tools/playground/run-command.ts';
import { Committee } from '../../cluster/harness/committee.ts';
import { untilAdopted } from '../../cluster/harness/many-namespaces.ts';
import { asAdmin } from '../../cluster/harness/objects.ts';

/** The governed namespace in which a passkey may approve. It has no history, because each refusal there would need a claim. */
export const WITH_PASSKEYS = 'kiosk';

const org = COMPANY.name as OrgId;
const FOUNDERS = [COMPANY.person, ...COMPANY.colleagues];
/** New teams take these sizes in turn. */
const TEAM_SIZES = [3, 4, 21, 2, 8, 13, 5, 34];
/** So many policies fit into one transaction. */
const CHANGES_PER_VOTE = 30;
const PLUGIN_TIMEOUT_MS = 600_000;

export interface Team {
  readonly name: string;
  readonly members: readonly string[];
}

/** A governed namespace, and the team that works in it. */
export interface Workplace {
  readonly namespace: string;
  readonly team: Team;
}

export const numbers = (from: number, to: number): readonly number[] =>
  Array.from({ length: Math.max(0, to - from) }, (_, i) => from + i);

export const inParts = <T>(all: readonly T[], length: number): readonly (readonly T[])[] =>
  numbers(0, Math.ceil(all.length / length)).map((i) => all.slice(i * length, (i + 1) * length));

/** The entry at this index, where the list begins again after its end. */
export const inTurn = <T>(all: readonly T[], index: number): T => all[index % all.length] as T;

export async function createNamespace(playground: Playground, name: string): Promise<void> {
  await asAdmin(playground, 'POST', '/api/v1/namespaces', { metadata: { name } });
}

export class Company {
  readonly playground: Playground;
  readonly committee: Committee;
  readonly teams: Team[] = [];
  readonly workplaces: Workplace[] = [];

  /** The playground must have a voting page. */
  static async of(playground: Playground): Promise<Company> {
    await createNamespace(playground, WITH_PASSKEYS);
    await decide(playground, 'govern', WITH_PASSKEYS, '--passkeys=1');
    const company = new Company(playground);
    for (const person of ['alice', 'bob']) company.#encryptKey(person);
    return company;
  }

  private constructor(playground: Playground) {
    this.playground = playground;
    this.committee = new Committee(playground);
  }

  /** The plugin in this process, for the steps that are not measured. Returns its output. */
  async plugin(person: string | null, args: readonly string[], stdin = ''): Promise<string> {
    return succeeded(args, await this.playground.chain(person, args, { stdin, timeoutMs: PLUGIN_TIMEOUT_MS })).stdout;
  }

  /** The new people form new teams, and each of them may write everywhere. */
  async hire(total: number): Promise<void> {
    const names = numbers(this.committee.people.length, total).map((i) => `dev${i}`);
    if (names.length === 0) return;
    await asAdmin(this.playground, 'POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: `developers-${total}` },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: names.map((name) => ({ kind: 'User', name })),
    });
    const teams = teamsOf(names, this.teams.length);
    this.teams.push(...teams);
    await this.#decide([
      ...names.flatMap((name) => this.#joining(name)),
      ...teams.map(({ name, members }): ConfigChange => {
        return {
          type: 'team-put',
          name,
          members: members.map((member) => idOf({ org, member })).sort(),
          replaces: null,
        };
      }),
    ]);
  }

  /** The first namespace is `shop`. Every second one belongs to its team, and any member approves changes in the others. */
  async govern(total: number): Promise<void> {
    const orgs = await organisations(this.committee);
    const policies: ConfigChange[] = [];
    for (const i of numbers(this.workplaces.length, total)) {
      const [name, team] = [i === 0 ? COMPANY.governed : `service-${i}`, inTurn(this.teams, Math.floor(i / 2))];
      this.workplaces.push({ namespace: name, team });
      if (i === 0) continue;
      await createNamespace(this.playground, name);
      if (i === 1) {
        // The command also extends the policy `cluster-wide`, as the first owner needs it. The other policies share their votes.
        await decide(this.playground, 'govern', name, `--team=${team.name}`);
        continue;
      }
      const standard = withoutMutators(standardSpec(name, orgs));
      const spec = i % 2 === 0 ? standard : { ...standard, owner: team.name, require: teamRule(team.name) };
      policies.push({ type: 'policy-put', name, spec, replaces: null });
    }
    await this.#decide(policies);
    await this.plugin(null, ['install', '--yes', '--context=alice']);
    await untilAdopted(this.committee);
  }

  #joining(name: string): readonly ConfigChange[] {
    const keyFile = join(this.playground.layout.chainHome, 'keys', `${name}.pem`);
    const key = writeMemberKey(keyFile, { name, org, roles: ['member'] }, null);
    this.committee.addPerson(name, org, decodePrivateKeyPem(readFileSync(keyFile, 'utf8'), null));
    const binding = { cluster: CLUSTER_NAME as ClusterId, user: name, org, member: name };
    return [
      { type: 'member-put', org, member: { name, key, roles: ['member'] }, replaces: null },
      { type: 'binding-put', binding, replaces: null },
    ];
  }

  async #decide(changes: readonly ConfigChange[]): Promise<void> {
    for (const part of inParts(changes, CHANGES_PER_VOTE))
      await this.committee.approve(await this.committee.proposeConfig('alice', part), FOUNDERS.slice(0, 2), 'EXECUTED');
  }

  /** People keep their keys under a passphrase, and opening one is part of a command's time. */
  #encryptKey(person: string): void {
    const { layout } = this.playground;
    const file = layout.org(org).memberKey(person);
    const passphrase = readFileSync(layout.passphraseFile, 'utf8').trim();
    writeFileSync(file, encodePrivateKeyPem(decodeSeedPem(readFileSync(file, 'utf8'), null), passphrase));
  }
}

function teamsOf(names: readonly string[], earlierCount: number): readonly Team[] {
  const teams: Team[] = [];
  for (const rest = [...names]; rest.length > 0;) {
    const index = earlierCount + teams.length;
    const size = inTurn(TEAM_SIZES, index);
    // A team of one could approve nothing.
    teams.push({ name: `team-${index}`, members: rest.splice(0, rest.length === size + 1 ? size + 1 : size) });
  }
  return teams;
}
