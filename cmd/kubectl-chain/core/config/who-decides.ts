/** Tells the author of a configuration change who will vote on it. It asks the rules that the chain itself uses. */
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { nextAppVersion, organisations, readPolicies } from '../../../../src/execution/active-config.ts';
import type { ReadDocuments } from '../../../../src/execution/documents.ts';
import { configKindOf, type ConfigKinds } from '../../../../src/execution/execution.ts';
import type { Person } from '../../../../src/governance/author.ts';
import { isInCommittee } from '../../../../src/governance/electors.ts';
import { grantOf, overriddenPolicies } from '../../../../src/modules/access/coverage.ts';
import { decidersOf, teamRequirements } from '../../../../src/modules/committee/deciders.ts';
import { beyondTeam } from '../../../../src/modules/committee/team-exemptions.ts';
import * as modules from '../../../../src/modules/kinds.ts';
import { mergeTables } from '../../../../src/schema/merge-tables.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import { subjectTerms } from '../../../../src/modules/committee/subject.ts';
import { actingTeams } from '../../../../src/modules/committee/teams.ts';
import { mayVoteAsAuthor } from '../proposals/who-votes.ts';

const configKinds: ConfigKinds = mergeTables(modules, 'configChanges');

interface Decision {
  /** Empty if the answer is obvious, because no team could have decided. */
  readonly notes: readonly string[];
  /** False if the author's ballot is not expected to count. */
  readonly mayCount: boolean;
}

export function whoDecides(
  docs: ReadDocuments,
  config: readonly ConfigChange[],
  author: Person,
  timeMs: number,
): Decision {
  const orgs = organisations(docs);
  const { sha256 } = nativeBackend;
  const view = { docs, chain: { sha256, configKinds }, appVersion: nextAppVersion(docs, sha256), timeMs };
  const isRecused = subjectTerms(view, config).recused?.includes(idOf(author)) === true;
  const ofCommittee = { notes: [], mayCount: isInCommittee(orgs, author) && !isRecused };
  const grant = grantOf({ config });
  const owners = grant ? overriddenPolicies(readPolicies(docs), grant).flatMap(({ spec }) => spec.owner ?? []) : [];
  if (owners.length > 0) {
    const teams = [...new Set(owners)].join(' and team ');
    return { notes: [`note: this access needs the approval of team ${teams}`], mayCount: true };
  }
  if (config.every((change) => configKindOf(configKinds, change).decidedBy === undefined)) return ofCommittee;
  const deciders = decidersOf(view, config, author);
  if (deciders === 'everybody') return { notes: ['note: every member can vote on this proposal'], mayCount: true };
  if (deciders !== 'committee') {
    const mayCount = mayVoteAsAuthor(orgs, actingTeams(docs), teamRequirements(deciders), author);
    return { notes: [`note: team ${deciders[0]?.spec.owner} decides on this proposal`], mayCount };
  }
  if (readPolicies(docs).every(({ spec }) => spec.owner === undefined)) return ofCommittee;
  const [why] = config.flatMap((change) => (change.type === 'exemption-put' ? (beyondTeam(docs, change) ?? []) : []));
  return { ...ofCommittee, notes: [`note: the committee decides on this proposal${why ? `, because ${why}` : ''}`] };
}
