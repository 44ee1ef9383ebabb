/** The teams that an event concerns, and what they are told about the committee's acts. */
import { textAt } from '../change/json.ts';
import { stepInJson, stepInSentence } from '../client/sentences/step-in.ts';
import { someOf } from '../codec/english.ts';
import { readPolicies } from '../execution/active-config.ts';
import { orgKey, policyKey } from '../execution/state-keys.ts';
import type { Person } from '../governance/author.ts';
import { hasOnlyPasskey } from '../governance/members/passkeys.ts';
import { matchesAnyGlob } from '../governance/pattern.ts';
import { ownedNamespaces } from '../governance/teams/owners.ts';
import { idOf, personOf } from '../governance/teams/roster.ts';
import { stepInsOf, teamsOf } from '../modules/committee/teams.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import { committedDocuments, stateDocument } from '../replica/state-document.ts';
import { named, say } from '../text/sentence.ts';
import type { ConfigChange } from '../types/config-change.ts';
import type { Json } from '../types/json.ts';
import { ALL } from './concerned.ts';
import { notice, type Message, type Notice, type NoticeReader } from './notice.ts';

type Reader = Pick<NoticeReader, 'stateGet'>;

/** The start and the success of a vote, and the start and the end of a step-in. */
const CALLS_THE_TEAM = ['waiting', 'approved', 'open', 'closed'];

/** The teams that own any of these namespaces. An event about the whole cluster is no team's own. */
export function ownersOf(reader: Reader, namespaces: readonly string[]): readonly string[] {
  const globs = namespaces.filter((one) => one !== ALL);
  if (globs.length === 0) return [];
  return readPolicies(committedDocuments(reader))
    .filter(({ spec }) => ownedNamespaces(spec).some((one) => matchesAnyGlob(globs, one)))
    .flatMap(({ spec }) => spec.owner ?? []);
}

/** The teams whose members, policies or powers the proposal would change, and that do not decide on it themselves. */
export function affectedTeams(reader: Reader, { config, requirements }: Proposal): readonly string[] {
  const teams = config.length === 0 ? [] : teamsOf(committedDocuments(reader));
  const ownerOfPolicy = (name: string): string | undefined => stateDocument(reader, policyKey(name))?.spec.owner;
  const withMember = (id: string): readonly string[] =>
    teams.filter(({ members }) => members.includes(id)).map(({ name }) => name);
  const affectedBy = (change: ConfigChange): readonly (string | undefined)[] => {
    switch (change.type) {
      case 'team-put':
      case 'team-delete':
        return [change.name];
      case 'step-in':
        return [change.team];
      case 'policy-put':
        return [ownerOfPolicy(change.name), textAt(change.spec as Json, 'owner')];
      case 'policy-delete':
        return [ownerOfPolicy(change.name)];
      case 'exemption-put':
        return [ownerOfPolicy(change.policy)];
      // Whoever replaces the keys of two members has the team's vote.
      case 'member-put':
        return [
          ...withMember(idOf({ org: change.org, member: change.member.name })),
          ...(change.invitation?.link.teams ?? []),
        ];
      case 'member-delete':
        return withMember(idOf({ org: change.org, member: change.name }));
      default:
        return [];
    }
  };
  const affected = new Set(config.flatMap(affectedBy).flatMap((team) => team || []));
  return [...affected].filter((name) => !requirements.some(({ team }) => team === name));
}

interface Concerned {
  readonly affected: readonly string[];
  readonly namespaces: readonly string[];
}

/** Adds the field `teams`. It addresses the affected teams, and mentions their members although they have no vote, except those who have only a passkey. */
export function withTeams(reader: Reader, message: Message, eventType: string, concerned: Concerned): Message {
  const { affected, namespaces } = concerned;
  const teams = [...new Set([...affected, ...(message.teams ?? []), ...ownersOf(reader, namespaces)])].sort();
  const data = { ...message.data, ...(teams.length > 0 && { teams }) };
  if (affected.length === 0) return { ...message, data };
  const hasTerminal = ({ org, member }: Person): boolean =>
    stateDocument(reader, orgKey(org))?.members.some((one) => one.name === member && hasOnlyPasskey(one)) !== true;
  const told = teamsOf(committedDocuments(reader))
    .filter(({ name }) => affected.includes(name) && CALLS_THE_TEAM.includes(eventType))
    .flatMap(({ members }) => members.map(personOf))
    .filter(hasTerminal);
  return {
    text: say`For ${affected.length === 1 ? 'team' : 'teams'} ${named(someOf(affected))}: ${message.text}`,
    data,
    awaited: [...(message.awaited ?? []), ...told],
  };
}

/** Every receiver hears of a step-in, as of the vote on it. */
export function stepInNotices(reader: Reader): readonly [string, Notice][] {
  return stepInsOf(committedDocuments(reader))
    .map(stepInJson)
    .map((data) => {
      const { team, proposal } = data;
      const open = notice('open', stepInSentence(data), `show proposal/${proposal}`, { ...data }, [ALL]);
      return [`stepin/${team}/${proposal}`, { ...open, affects: () => [team] }];
    });
}

/** Undefined for other keys, and if a later vote has only given the step-in another end. */
export function endOfStepIn(reader: Reader, key: string): Notice | undefined {
  const [kind, team = '', proposal] = key.split('/');
  if (kind !== 'stepin' || stepInsOf(committedDocuments(reader)).some((one) => one.team === team)) return undefined;
  const text = say`the committee no longer steps in for team ${named(team)}`;
  return { ...notice('closed', text, 'status', { team, proposal: Number(proposal) }, [ALL]), isLast: true };
}
