/** Reads the file of `propose people`, and finds the mistakes that need no chain. */
import { dirname, resolve } from 'node:path';
import * as z from 'zod';
import { openMemberDescriptor, type MemberDescriptor } from '../../../../src/client/descriptor.ts';
import { canonicalJson } from '../../../../src/codec/index.ts';
import { keyMaterialOf } from '../../../../src/codec/ssh-key.ts';
import { chatNameProblem } from '../../../../src/config/chat-name.ts';
import type { FileDocument } from '../../../../src/files/documents.ts';
import { refuseWildcard } from '../../../../src/review/cluster/user-names.ts';
import { POWERS } from '../../../../src/review/configuration/committee/review-member.ts';
import { rolesSchema } from '../../../../src/schema/chain.ts';
import { MEMBERS_MAX, TEAM_MEMBERS_MAX } from '../../../../src/schema/limits.ts';
import { label, memberPublicKey, name as nameSchema } from '../../../../src/schema/scalars.ts';
import type { Member, MemberRole } from '../../../../src/types/chain.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { userProblem } from '../committee/user-mappings.ts';
import type { Mistakes, Path } from './mistakes.ts';

/** Stands for the key of a member without a terminal, which only an invitation can set. */
export const PASSKEY = 'passkey';

export interface ListedPerson {
  readonly at: Path;
  readonly name: string;
  /** Undefined after a mistake. */
  readonly key: Member['key'] | typeof PASSKEY | undefined;
  readonly roles: readonly MemberRole[];
  readonly chat: string | undefined;
  readonly users: readonly string[];
  /** The organisation for which the descriptor was made, if the key comes from one. */
  readonly describedOrg: string | undefined;
}

/** A section that is absent leaves the chain as it is. */
export interface PeopleFile {
  readonly org: string | undefined;
  readonly people: readonly ListedPerson[];
  readonly committee: readonly string[] | undefined;
  readonly teams: ReadonlyMap<string, readonly string[]> | undefined;
  /** Members without a terminal who leave. They join outside the file, so it is no sign of leaving that the file lacks them. */
  readonly remove: readonly string[];
}

type Fields = Readonly<Record<string, unknown>>;

const FILE_FIELDS = ['org', 'committee', 'teams', 'people', 'remove'];
const PERSON_FIELDS = ['name', 'key', 'user', 'chat', 'roles'];
const A_LABEL = 'at most 63 lowercase letters, digits and hyphens';
const mapping = z.record(z.string(), z.unknown());
const texts = z.array(z.string());
const oneOrMore = z.union([z.string().transform((one) => [one]), texts]);

export async function readPeopleFile(
  terminal: Terminal,
  document: FileDocument,
  mistakes: Mistakes,
): Promise<PeopleFile> {
  const fields = fieldsOf(mistakes, [], document.value, FILE_FIELDS);
  const entries =
    fields &&
    mistakes.read(
      ['people'],
      z.array(z.unknown()).min(1).max(MEMBERS_MAX),
      fields['people'],
      `a list of 1 to ${MEMBERS_MAX} people`,
    );
  // Without its people, everything else in the file would be reported too.
  if (entries === undefined) mistakes.throwIfAny();
  const folder = dirname(document.placeOf([]).file);
  const people: ListedPerson[] = [];
  for (const [i, entry] of (entries ?? []).entries())
    people.push(...(await readPerson({ terminal, mistakes, folder }, ['people', i], entry)));

  const { org, committee, teams, remove = [] } = fields ?? {};
  return {
    org: mistakes.read(['org'], label.optional(), org, 'the name of an organisation'),
    people,
    committee: committee === undefined ? undefined : readVoters(mistakes, ['committee'], committee, people),
    teams: teams === undefined ? undefined : readTeams(mistakes, teams, people),
    remove: mistakes.read(['remove'], texts, remove, 'a list of names, such as [dave]') ?? [],
  };
}

function fieldsOf(mistakes: Mistakes, at: Path, value: unknown, known: readonly string[]): Fields | undefined {
  const fields = mapping.safeParse(value).data;
  if (fields === undefined) mistakes.add(at, `expected the fields ${known.join(', ')}`);
  for (const field of Object.keys(fields ?? {}).filter((one) => !known.includes(one)))
    mistakes.add([...at, field], `unknown field ${field}: the fields are ${known.join(', ')}`);
  return fields;
}

interface Reading {
  readonly terminal: Terminal;
  readonly mistakes: Mistakes;
  /** Paths of descriptors are relative to it. */
  readonly folder: string;
}

async function readPerson(reading: Reading, at: Path, entry: unknown): Promise<readonly ListedPerson[]> {
  const { mistakes } = reading;
  const fields = fieldsOf(mistakes, at, entry, PERSON_FIELDS);
  if (fields === undefined) return [];
  const read = <T>(field: string, schema: z.ZodType<T>, expected: string): T | undefined =>
    mistakes.read([...at, field], schema, fields[field], expected);

  const name = read('name', nameSchema, "the member's name");
  if (name !== undefined) mistakes.once([...at, 'name'], `the name ${name}`);

  const keyText = read('key', z.string().min(1), 'a public key, or the path of a descriptor');
  const publicKey = keyText === PASSKEY ? PASSKEY : memberPublicKey.safeParse(keyText).data;
  const descriptor = keyText && !publicKey ? await descriptorAt(reading, [...at, 'key'], keyText) : undefined;
  const key = publicKey ?? descriptor?.member.key;
  if (key !== undefined && key !== PASSKEY) mistakes.once([...at, 'key'], `key ${keyMaterialOf(key)}`, 'this key');
  if (descriptor !== undefined && name !== undefined && descriptor.member.name !== name)
    mistakes.add([...at, 'key'], `this is the descriptor of ${descriptor.member.name}, not of ${name}`);

  // A pipeline must not become a voter because its roles were forgotten.
  const asked = descriptor?.member.roles.join(', ') ?? 'member';
  if (fields['roles'] === undefined && asked !== 'member')
    mistakes.add(at, `roles is missing, and the descriptor asks for [${asked}]: say which roles this member gets`);
  const roles = readRoles(mistakes, [...at, 'roles'], fields['roles']);
  if (key === PASSKEY && roles.join() !== 'member')
    mistakes.add([...at, 'roles'], 'a member without a terminal can have only the role member');

  const chat = read('chat', nameSchema.optional(), 'a chat name, such as U024BE7LH');
  const chatProblem = chat === undefined ? undefined : chatNameProblem('json', chat);
  mistakes.add([...at, 'chat'], chatProblem && `chat ${chatProblem}, or the address for Teams`);

  const users = read('user', oneOrMore.optional(), 'a Kubernetes user, or a list of them') ?? [];
  for (const [i, user] of users.entries()) {
    const [path, problem] = [[...at, 'user', i], userProblem(user, name ?? '')];
    mistakes.once(path, `the user ${user}`);
    mistakes.add(path, problem && `user ${user}: ${problem}`);
    await mistakes.attempt(path, '', () => refuseWildcard(user));
  }
  return name === undefined ? [] : [{ at, name, key, roles, chat, users, describedOrg: descriptor?.org }];
}

function descriptorAt(
  { terminal, mistakes, folder }: Reading,
  at: Path,
  path: string,
): Promise<MemberDescriptor | undefined> {
  return mistakes.attempt(at, 'key is neither a public key nor the path of a descriptor: ', async () => {
    const file = resolve(folder, path);
    const documents = await documentsOf(terminal, [file], 'descriptor');
    return openMemberDescriptor(file, canonicalJson(documents.length === 1 ? documents[0]?.value : null));
  });
}

function readRoles(mistakes: Mistakes, at: Path, value: unknown = ['member']): readonly MemberRole[] {
  const listed = mistakes.read(at, texts, value, 'a list, such as [member, emergency]') ?? ['member'];
  const isRole = (text: string): text is MemberRole => Object.hasOwn(POWERS, text);
  for (const [i, role] of listed.entries())
    if (!isRole(role))
      mistakes.add([...at, i], `unknown role ${role}: the roles are ${Object.keys(POWERS).join(', ')}`);
  const roles = listed.filter(isRole);
  const [issue] = rolesSchema.safeParse(roles).error?.issues ?? [];
  mistakes.add(at, issue && `roles: ${issue.message}`);
  return roles;
}

function readTeams(mistakes: Mistakes, value: unknown, people: readonly ListedPerson[]): PeopleFile['teams'] {
  const teams = mistakes.read(['teams'], mapping, value, 'a list of names for each team, such as {pay: [ian, joy]}');
  if (teams === undefined) return undefined;
  return new Map(
    Object.entries(teams).map(([team, names]) => {
      const at = ['teams', team];
      const members = readVoters(mistakes, at, names, people) ?? [];
      if (!label.safeParse(team).success) mistakes.add(at, `the name of a team must be ${A_LABEL}`);
      if (members.length > TEAM_MEMBERS_MAX) mistakes.add(at, `a team has at most ${TEAM_MEMBERS_MAX} members`);
      return [team, members];
    }),
  );
}

function readVoters(
  mistakes: Mistakes,
  at: Path,
  value: unknown,
  people: readonly ListedPerson[],
): readonly string[] | undefined {
  const names = mistakes.read(at, texts, value, 'a list of names, such as [alice, bob]');
  for (const [i, name] of names?.entries() ?? []) {
    const person = people.find((one) => one.name === name);
    mistakes.once([...at, i], `${at.join('/')}/${name}`, name);
    if (person === undefined) mistakes.add([...at, i], `${name} is not listed under people`);
    else if (!person.roles.includes('member')) mistakes.add([...at, i], `${name} needs the role member to vote here`);
    else if (person.key === PASSKEY && at[0] === 'committee')
      mistakes.add([...at, i], `${name} has no terminal, and so cannot be in the committee`);
  }
  return names && [...new Set(names)];
}
