import { say } from '../../../../src/text/sentence.ts';
import { firstOf } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import { KEY, policyKey } from '../../../../src/execution/state-keys.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { ApproverGroup, Organisation } from '../../../../src/types/chain.ts';
import { conditionWarnings } from '../../../../src/review/chain/condition-warnings.ts';
import { withReadSession } from '../../core/chain/session.ts';
import { readTeams } from '../../../../src/review/chain/staff.ts';
import { listedDocuments, organisations } from '../../../../src/review/chain/state-documents.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isForPerson, isTable, printList, printOne, withoutKind, type View } from '../../core/output/print.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { baselineStatus } from '../../../../src/review/configuration/policies/baseline-notes.ts';
import { fewestApprovals } from '../../../../src/governance/approvers.ts';
import { namesIn } from '../../../../src/governance/teams/roster.ts';
import { qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import { pipelineWarnings } from '../../../../src/review/who-can/with-pipeline.ts';
import { CLUSTER_WIDE } from '../../../../src/review/configuration/policies/cluster-wide.ts';
import { exemptIn, neededVotes, placesText } from '../../../../src/review/configuration/policies/policy-words.ts';
import { warn } from '../../core/terminal/tell.ts';

interface PolicyJson {
  readonly name: string;
  readonly digest: Hash;
  readonly sinceHeight: number;
  readonly spec: PolicySpec;
}

const EXEMPT_NAMED_MAX = 2;

const groupCell = (group: ApproverGroup): string => `${namesIn(group).join('|')}:${group.count}`;

const policyView: View<PolicyJson> = {
  kind: 'Policy',
  name: ({ name }) => `policy/${name}`,
  columns: [
    { header: 'NAME', cell: ({ name }) => name },
    { header: 'APPROVALS', cell: ({ spec }) => String(fewestApprovals(spec.require)) },
    {
      header: 'REQUIRED',
      cell: ({ spec }) => [...spec.require.requiredOrgs, ...(spec.require.approvers ?? []).map(groupCell)].join(','),
    },
    { header: 'BINDING', cell: ({ spec }) => spec.binding },
    { header: 'CLUSTERS', cell: ({ spec }) => spec.clusters.join(',') },
    {
      header: 'NAMESPACES',
      cell: ({ spec }) =>
        [...new Set(spec.match.flatMap(({ namespaces, scopes }) => namespaces ?? (scopes ? [] : ['*'])))].join(',') ||
        '<none>',
    },
    {
      header: 'RESOURCES',
      cell: ({ spec }) =>
        [...new Set(spec.match.flatMap(({ resources }) => resources?.map(qualifiedResource) ?? ['*']))].join(','),
    },
    { header: 'SINCE', cell: ({ sinceHeight }) => String(sinceHeight) },
    { header: 'MODE', cell: ({ spec }) => spec.mode ?? 'enforce' },
    { header: 'EXCLUDES', cell: ({ spec }) => String(spec.exclude.length) },
    { header: 'WHEN', cell: ({ spec }) => spec.when?.trim().replaceAll(/\s+/g, ' ') ?? '' },
    { header: 'VOTING', cell: ({ spec }) => spec.deadlines.voting, isWide: true },
    { header: 'EXECUTION', cell: ({ spec }) => spec.deadlines.execution, isWide: true },
    { header: 'DIGEST', cell: ({ digest }) => digest, isWide: true },
    { header: 'ROLLBACK', cell: ({ spec }) => spec.deadlines.rollback ?? spec.deadlines.execution, isWide: true },
  ],
};

/** These come last, so that they move no column that a script reads. */
const ownerColumn = { header: 'OWNER', cell: ({ spec }: PolicyJson): string => spec.owner ?? '' };
const reasonColumn = { header: 'REASON', cell: ({ spec }: PolicyJson): string => spec.require.reason ?? '' };
const passkeysColumn = {
  header: 'PASSKEYS',
  cell: ({ spec }: PolicyJson): string => String(spec.require.passkeys ?? ''),
};

/** For a terminal. The table for programs counts organisations, also where there is only one. */
const viewForPeople = (orgs: readonly Organisation[]): View<PolicyJson> => ({
  ...policyView,
  columns: [
    { header: 'NAME', cell: ({ name }) => name },
    { header: 'GOVERNS', cell: ({ spec }) => placesText([spec]) },
    { header: 'APPROVALS', cell: ({ spec }) => neededVotes(spec.require, orgs, 'count') },
    { header: 'MODE', cell: ({ spec }) => spec.mode ?? 'enforce' },
    { header: 'EXEMPT', cell: ({ spec }) => firstOf(exemptIn(spec), EXEMPT_NAMED_MAX).join(', ') },
  ],
});

export async function policies(terminal: Terminal, name: string | undefined, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async ({ reader }) => {
    const stored = await listedDocuments(reader, KEY.policies, policyKey);
    // The policy that the plugin adds by itself comes last: a script may take the first for that of its namespace.
    const all = stored
      .map(({ formerDigests: _formerDigests, inherited: _inherited, ...policy }) => policy)
      .toSorted((a, b) => Number(a.name === CLUSTER_WIDE) - Number(b.name === CLUSTER_WIDE));
    const found = name === undefined ? all : all.filter((policy) => policy.name === withoutKind(name, 'policy'));
    const staff = { orgs: await organisations({ reader }), teams: await readTeams({ reader }), policies: found };
    for (const warning of [...conditionWarnings(found), ...pipelineWarnings(staff)]) warn(terminal, say`${warning}`);
    const usual = isForPerson(terminal, options) ? viewForPeople(staff.orgs) : policyView;
    const filled = [reasonColumn, ownerColumn, passkeysColumn].filter(({ cell }) =>
      found.some((policy) => cell(policy) !== ''),
    );
    const view = { ...usual, columns: [...usual.columns, ...filled] };
    if (name === undefined) return printList(terminal, options, view, found);
    const [only] = found;
    if (only === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `policy/${withoutKind(name, 'policy')}` });
    if (isTable(options)) for (const line of await baselineStatus(reader, only)) terminal.stderr(`note: ${line}\n`);
    return printOne(terminal, options, view, only);
  });
}
