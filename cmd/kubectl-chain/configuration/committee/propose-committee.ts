/** `propose committee`: who votes on the configuration for an organisation. */
import { counted } from '../../../../src/codec/english.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { committeeOf, voters } from '../../../../src/governance/electors.ts';
import { idOf, personOf, terminalsOnly, voterIds } from '../../../../src/governance/teams/roster.ts';
import { requireRules } from '../../../../src/review/chain/app-version.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';
import { missingIn } from '../../../../src/review/configuration/change-review.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { proposeConfig, putIfChanged } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { membersIn } from '../teams/propose-team.ts';

interface CommitteeOptions extends SigningOptions {
  readonly add?: readonly string[];
  readonly remove?: readonly string[];
}

export async function proposeCommittee(terminal: Terminal, options: CommitteeOptions): Promise<void> {
  const { add = [], remove = [] } = options;
  if (add.length + remove.length === 0) throw usageError('give --add or --remove with a member');
  return proposeConfig(terminal, options, async (session, { org: own }) => {
    await requireRules(session.reader, SINCE_VERSION.teams);
    const orgs = await organisations(session);
    const seated = orgs.flatMap((org) => committeeOf(org).map(({ name }) => idOf({ org: org.name, member: name })));
    const added = membersIn(add, own, voterIds(orgs), 'is not a voting member: see kubectl chain members');
    const [unable] = missingIn(voterIds(orgs.map(terminalsOnly)), added);
    if (unable !== undefined) throw usageError(`${unable} has no terminal, and so cannot be in the committee`);
    const removed = membersIn(remove, own, seated, 'is not in the committee: see kubectl chain members');
    const both = added.find((id) => removed.includes(id));
    if (both !== undefined) throw usageError(`${both} is given with both --add and --remove`);
    return orgs.flatMap((org) => {
      const [joining, leaving] = [namesIn(org, added), namesIn(org, removed)];
      if (joining.length + leaving.length === 0) return [];
      // Until a committee is named, every voter is in it, so adding somebody to that list would change nothing.
      const before = org.committee ?? (joining.length > 0 ? [] : voters(org).map(({ name }) => name));
      const after = [...new Set([...missingIn(leaving, before), ...joining])];
      checkSeats(org, after, 'add more members with --add');
      return committeeChange(org, after);
    });
  });
}

const namesIn = ({ name }: Organisation, ids: readonly string[]): readonly string[] =>
  ids.map(personOf).flatMap(({ org, member }) => (org === name ? member : []));

export function committeeChange({ name: org, committee }: Organisation, names: readonly string[]): ConfigChange[] {
  const members = [...new Set(names)].sort();
  return putIfChanged(committee, members, (replaces) => ({ type: 'committee-put', org, members, replaces }));
}

/** Undefined if these members would be enough to pass a vote. */
export function seatsProblem({ name, votesRequired }: Organisation, seated: readonly string[]): string | undefined {
  if (seated.length >= votesRequired) return undefined;
  return `the committee of ${name} would have ${counted(seated.length, 'member')}, but its vote needs ${votesRequired}`;
}

/** Throws CLI_USAGE. */
export function checkSeats(org: Organisation, seated: readonly string[], remedy: string): void {
  const problem = seatsProblem(org, seated);
  if (problem !== undefined) throw usageError(`${problem}: ${remedy}`);
}
