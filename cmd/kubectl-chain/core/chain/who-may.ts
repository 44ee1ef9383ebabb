/** Who may sign a command, so that a message offers it only to them. */
import { isSamePerson, type Person } from '../../../../src/governance/author.ts';
import { hasOnlyPasskey } from '../../../../src/governance/members/passkeys.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import type { MemberRole, Organisation } from '../../../../src/types/chain.ts';
import { command, say, type Sentence } from '../../../../src/text/sentence.ts';

const NAMED_MAX = 4;

/** The person who reads a message, among today's members. */
export interface Viewer {
  readonly orgs: readonly Organisation[];
  /** Undefined for somebody who is not known as a member. */
  readonly me: Person | undefined;
}

/** The members with a terminal who have one of these roles, and whose keys are not frozen. */
export const signersWith = (orgs: readonly Organisation[], ...wanted: readonly MemberRole[]): readonly Person[] =>
  orgs.flatMap(({ name: org, members }) =>
    members
      .filter(({ roles, frozen }) => frozen !== true && roles.some((role) => wanted.includes(role)))
      .filter((member) => !hasOnlyPasskey(member))
      .map(({ name }) => ({ org, member: name })),
  );

export const proposersIn = (orgs: readonly Organisation[]): readonly Person[] =>
  signersWith(orgs, 'member', 'proposer');

/** `alice or carol`, with the viewer's colleagues first. Undefined if the viewer is one of `people`. */
export function whomToAsk({ orgs, me }: Viewer, people: readonly Person[]): string | undefined {
  if (me !== undefined && people.some((one) => isSamePerson(one, me))) return undefined;
  const names = people
    .toSorted((a, b) => Number(b.org === me?.org) - Number(a.org === me?.org))
    .map((one) => (orgs.length === 1 ? one.member : idOf(one)));
  const shown =
    names.length > NAMED_MAX
      ? [...names.slice(0, NAMED_MAX - 1), `one of ${names.length - NAMED_MAX + 1} others`]
      : names;
  return shown.length < 2 ? (shown[0] ?? 'a member') : `${shown.slice(0, -1).join(', ')} or ${shown.at(-1)}`;
}

/** The command alone if the viewer is one of `people`, who may run it. */
export function offer(viewer: Viewer, people: readonly Person[], line: string): Sentence {
  const whom = whomToAsk(viewer, people);
  return whom === undefined ? command(line) : say`ask ${whom} to run ${command(line)}`;
}
