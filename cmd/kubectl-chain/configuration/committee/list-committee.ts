import { keyIdOf } from '../../../../src/crypto/index.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { isInCommittee } from '../../../../src/governance/electors.ts';
import { isLeaver } from '../../../../src/governance/members/leavers.ts';
import { hasOnlyPasskey, passkeyOfMember } from '../../../../src/governance/members/passkeys.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import { readTeams } from '../../../../src/review/chain/staff.ts';
import { hasReplicas, replicaNumber } from '../../../../src/governance/replicas.ts';
import { joinerKey, JOINERS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import type { Member, Organisation, Validator } from '../../../../src/types/chain.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';
import { withReadSession } from '../../core/chain/session.ts';
import { documentOf, documentsBy } from '../../../../src/review/chain/state-documents.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isForPerson, isTable, printList, type View } from '../../core/output/print.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { listTeams } from '../teams/list-teams.ts';

interface MemberJson {
  readonly org: string;
  readonly name: string;
  readonly roles: readonly string[];
  readonly votesRequired: number;
  readonly key: string;
  readonly keyId: string;
  /** Nothing that the key signs counts, until a vote registers another one. */
  readonly frozen: boolean;
  /** Only the directory has frozen the key, so a vote can thaw it. */
  readonly frozenByDirectory: boolean;
  /** Whether the member votes on the configuration. */
  readonly committee: boolean;
  readonly teams: readonly string[];
  /** `only`: the member has no terminal. `ended`: nor a passkey that can sign now. Absent for a member with only a terminal. */
  readonly passkey?: 'yes' | 'only' | 'ended';
  /** Only for the voting page. */
  readonly url?: string;
}

function passkeyState(org: Organisation, member: Member): Pick<MemberJson, 'passkey'> {
  const isValid = passkeyOfMember(org, member) !== undefined;
  if (hasOnlyPasskey(member)) return { passkey: isValid ? 'only' : 'ended' };
  return isValid ? { passkey: 'yes' } : {};
}

const freezeMark = ({ frozen, frozenByDirectory }: MemberJson): string =>
  frozen ? ` (frozen${frozenByDirectory ? ' by the directory' : ''})` : '';

const memberView: View<MemberJson> = {
  kind: 'Member',
  name: ({ org, name }) => `member/${org}/${name}`,
  columns: [
    { header: 'ORG', cell: ({ org }) => org },
    { header: 'NAME', cell: ({ name }) => name },
    { header: 'ROLES', cell: ({ roles }) => roles.join(',') },
    { header: 'VOTES-REQUIRED', cell: ({ votesRequired }) => String(votesRequired) },
    { header: 'KEY', cell: (member) => `${member.keyId.slice(0, 16)}${freezeMark(member)}` },
    { header: 'PUBLIC-KEY', cell: ({ key }) => key, isWide: true },
    { header: 'COMMITTEE', cell: ({ committee }) => (committee ? 'yes' : 'no') },
    { header: 'TEAMS', cell: ({ teams }) => teams.join(',') },
  ],
};

/** It comes last, and only once it has an entry, so that it moves no column that a script reads. */
const passkeyColumn = { header: 'PASSKEY', cell: ({ passkey, url }: MemberJson): string => passkey ?? url ?? '' };

export async function members(terminal: Terminal, options: ListOptions & { readonly teams?: boolean }): Promise<void> {
  if (options.teams === true) return listTeams(terminal, options);
  await withReadSession(terminal, options, async (session) => {
    const [orgs, teams] = await Promise.all([organisations(session), readTeams(session)]);
    const found = orgs.flatMap((own) =>
      own.members.map((member): MemberJson => {
        const { name: org, votesRequired } = own;
        const { name, roles, key, url, frozen = false } = member;
        return {
          org,
          name,
          roles,
          votesRequired,
          key,
          keyId: keyIdOf(key),
          frozen,
          frozenByDirectory: isLeaver(own, name),
          committee: isInCommittee(orgs, { org, member: name }),
          teams: teams.filter((team) => team.members.includes(idOf({ org, member: name }))).map((team) => team.name),
          ...passkeyState(own, member),
          ...(url !== undefined && { url }),
        };
      }),
    );
    const omitsOrg = orgs.length === 1 && isForPerson(terminal, options);
    const columns = memberView.columns.filter(({ header }) => !omitsOrg || header !== 'ORG');
    if (found.some((member) => passkeyColumn.cell(member) !== '')) columns.push(passkeyColumn);
    await printList(terminal, options, { ...memberView, columns }, found);
  });
}

const validatorView: View<Validator & { readonly state: string }> = {
  kind: 'Validator',
  name: ({ id }) => `validator/${id}`,
  columns: [
    { header: 'NAME', cell: ({ id }) => id },
    { header: 'ORG', cell: ({ org }) => org },
    { header: 'PEER', cell: ({ peerAddress }) => peerAddress },
    { header: 'API', cell: ({ apiUrl }) => apiUrl },
    { header: 'STATE', cell: ({ state }) => state },
    { header: 'VOTE-KEY', cell: ({ voteKey }) => keyIdOf(voteKey).slice(0, 16) },
    { header: 'CHECKPOINT-KEY', cell: ({ checkpointKey }) => keyIdOf(checkpointKey).slice(0, 16), isWide: true },
  ],
};

interface SetJson {
  readonly set: number;
  readonly fromHeight: number;
  readonly validators: readonly string[];
  readonly handover: 'genesis' | 'signed' | 'pending';
}

const setView: View<SetJson> = {
  kind: 'ValidatorSet',
  name: ({ set }) => `set/${set}`,
  columns: [
    { header: 'SET', cell: ({ set }) => String(set) },
    { header: 'FROM-HEIGHT', cell: ({ fromHeight }) => String(fromHeight) },
    { header: 'VALIDATORS', cell: ({ validators: ids }) => ids.join(',') },
    { header: 'HANDOVER', cell: ({ handover }) => handover },
  ],
};

export async function validators(
  terminal: Terminal,
  options: ListOptions & { readonly sets?: boolean },
): Promise<void> {
  await withReadSession(terminal, options, async ({ reader }) => {
    if (options.sets === true) {
      const sets = (await reader.validatorSets()).map(({ n, fromHeight, validators: all, isHandedOver }): SetJson => ({
        set: n,
        fromHeight,
        validators: all.map(({ id }) => id),
        handover: n === 0 ? 'genesis' : isHandedOver ? 'signed' : 'pending',
      }));
      return printList(terminal, options, setView, sets);
    }
    const { values } = await reader.state([KEY.validators, JOINERS_KEY]);
    const found = documentOf(values, KEY.validators) ?? [];
    const names = documentOf(values, JOINERS_KEY) ?? [];
    const joiners = await documentsBy(reader, names, joinerKey);
    const items = [
      ...found.map((validator) => ({ ...validator, state: 'validator' })),
      ...joiners.values().map(({ validator }) => ({ ...validator, state: 'joining' })),
    ];
    await printList(
      terminal,
      options,
      validatorView,
      items.toSorted((a, b) => replicaNumber(a) - replicaNumber(b)),
    );
    if (isTable(options) && hasReplicas(items))
      terminal.stderr(
        `note: these are replicas of the node of ${items[0]?.org}: they add no votes, and do not verify the log independently\n`,
      );
  });
}
