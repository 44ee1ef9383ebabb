import * as z from 'zod';
import { checkCondition } from '../../../../src/change/index.ts';
import { decodeWith } from '../../../../src/codec/index.ts';
import { suggestedResource } from '../../../../src/client/builtin-resources.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { FileDocument } from '../../../../src/files/documents.ts';
import { withChainDeadlines } from '../../../../src/files/duration.ts';
import { canVote, voters } from '../../../../src/governance/electors.ts';
import { groupedSpec } from '../../../../src/governance/exemptions.ts';
import { checkFeasible, checkSecondVoter } from '../../../../src/governance/feasibility.ts';
import { checkPolicyName, parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import type { PolicySpec, ResourcePattern } from '../../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { policyKey } from '../../../../src/execution/state-keys.ts';
import { unreachablePartsOf } from '../../../../src/modules/committee/policy-reach.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';
import type { Session } from '../../core/chain/session.ts';
import { clusterRecords, documentsBy } from '../../../../src/review/chain/state-documents.ts';
import { resourceOfKind } from '../../../../src/client/builtin-resources.ts';
import { proposeConfig, requiredFiles, requireVersion, type FileOptions } from '../../core/config/propose-config.ts';
import { valuesAt } from '../../core/output/json-path.ts';
import { apiVersion } from '../../core/output/print.ts';
import { meansTheSame } from './deployer-changes.ts';
import { checkNames } from './served-resources.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { checkNamedMembers, checkStaffed } from '../../../../src/governance/teams/staffing.ts';
import { readTeams } from '../../../../src/review/chain/staff.ts';
import { tell, warn } from '../../core/terminal/tell.ts';

interface PolicyOptions extends FileOptions {
  readonly delete?: readonly string[];
}

/** A ChangePolicy as people write it, or as `kubectl chain policies -o yaml` prints it, with additional fields from the chain. */
const schema = z.strictObject({
  apiVersion: z.literal(apiVersion),
  kind: z.enum(['ChangePolicy', 'Policy']),
  metadata: z.strictObject({ name: z.string().min(1) }).optional(),
  name: z.string().min(1).optional(),
  digest: z.string().optional(),
  sinceHeight: z.number().optional(),
  firstHeight: z.number().optional(),
  enforcedBy: z.number().optional(),
  spec: z.unknown(),
});

interface Put {
  readonly document: FileDocument;
  readonly name: string;
  readonly spec: PolicySpec;
  /** Whether the file says how an approval binds. */
  readonly isBound: boolean;
  /** Digest of the version from which the file was printed. */
  readonly digest: string | undefined;
}

/** Proposes new, changed or removed policies. */
export function proposePolicy(terminal: Terminal, options: PolicyOptions): Promise<void> {
  const removed = options.delete ?? [];
  return proposeConfig(terminal, options, async (session) => {
    const files = removed.length === 0 ? requiredFiles(options) : (options.filename ?? []);
    const read = (await documentsOf(terminal, files, 'policy')).map(policyIn);
    const inForce = await documentsBy(session.reader, [...read.map(({ name }) => name), ...removed], policyKey);
    const puts = read.map((put): Put => {
      const binding = put.isBound ? put.spec.binding : (inForce.get(put.name)?.spec.binding ?? 'result');
      return { ...put, spec: { ...put.spec, binding } };
    });
    const changed = puts.filter(({ name, spec }) => !meansTheSame(inForce.get(name)?.spec, spec));
    await checkPolicies(session, changed);
    const changes = changed.map(({ name, spec, digest }): ConfigChange => {
      const replaces = inForce.get(name)?.digest ?? null;
      if (digest !== undefined && replaces !== null && digest !== replaces)
        warn(
          terminal,
          `policy ${name} has changed since this file was exported: compare it with kubectl chain policies ${name} -o yaml`,
        );
      return { type: 'policy-put', name, spec: groupedSpec(spec), replaces };
    });
    const deletions = removed.map((name): ConfigChange => {
      const replaces = requireVersion(inForce.get(name)?.digest ?? null, `policy/${name}`);
      return { type: 'policy-delete', name, replaces };
    });
    return [...changes, ...deletions];
  });
}

function policyIn(document: FileDocument): Put {
  return document.check(() => {
    const { metadata, name = metadata?.name, digest, spec } = decodeWith(schema, document.value, 'ChangePolicy');
    const refused = (path: string, problem: string): ChainError =>
      new ChainError('CODEC_SCHEMA', { what: 'ChangePolicy', path, problem });
    if (name === undefined) throw refused('/metadata/name', 'a required field is missing');
    if (metadata !== undefined && metadata.name !== name)
      throw refused('/name', `the name is "${name}" here, but "${metadata.name}" in metadata`);
    checkPolicyName(name);
    const parsed = specIn(name, spec);
    const isBound = (spec as { readonly binding?: unknown }).binding !== undefined;
    return { document, name, digest, spec: parsed, isBound };
  });
}

function specIn(policy: string, spec: unknown): PolicySpec {
  try {
    return parsePolicySpec(withChainDeadlines(spec), APP_VERSION_NEWEST);
  } catch (cause) {
    const [, path] = isChainError(cause, 'GOVERNANCE_POLICY_GLOB')
      ? (/^(.*\.resources\[\d+\])\./.exec(cause.payload.path) ?? [])
      : [];
    if (path === undefined) throw cause;
    const named = valuesAt(`.${path}`)({ spec })[0] as ResourcePattern;
    // The format of objects in manifests: `apps/v1` and `Deployment`.
    const group = named.group.replace(/^v\d\w*$|\/v\d\w*$/, '');
    const resource = named.resource.toLowerCase();
    const plural = resource.endsWith('s') ? { group, resource } : resourceOfKind(group, resource);
    const meant = suggestedResource(group, resource) ?? plural;
    if (meant.group === named.group && meant.resource === named.resource) throw cause;
    throw new ChainError(
      'GOVERNANCE_POLICY_NEVER_MATCHES',
      { policy, path, reason: suggestionText(named, meant) },
      { cause },
    );
  }
}

/** What to write instead of a resource name that Kubernetes does not have; undefined if the name may be correct. */
function misnamed(pattern: ResourcePattern): string | undefined {
  const meant = suggestedResource(pattern.group, pattern.resource);
  return meant === undefined ? undefined : suggestionText(pattern, meant);
}

function suggestionText(named: ResourcePattern, meant: ResourcePattern): string {
  const text = ({ group, resource }: ResourcePattern): string => `{group: "${group}", resource: ${resource}}`;
  return `${text(named)} does not exist in Kubernetes: write ${text(meant)}`;
}

/**
 * Refuses a policy that can never match or never be met, and warns about parts that match nothing in this cluster today. The chain does not know the
 * resources of an API server: a policy for a missing resource would be active and protect nothing.
 */
async function checkPolicies(session: Session, puts: readonly Put[]): Promise<void> {
  if (puts.length === 0) return;
  const clusters = await clusterRecords(session.reader);
  const orgs = await organisations(session);
  const teams = await readTeams(session);
  const { problemsOf, unchecked } = await checkNames(
    session,
    puts.map(({ spec }) => spec),
  );
  for (const note of unchecked) tell(session.terminal, `note: ${note}`);
  for (const { document, name, spec } of puts) {
    const dead = document.check(() => {
      checkCondition(spec.when, APP_VERSION_NEWEST);
      const parts = unreachablePartsOf(name, spec, clusters, misnamed);
      checkFeasible(name, spec, orgs, clusters);
      checkSecondVoter(name, spec, orgs);
      checkNamedMembers({ name, spec }, orgs);
      checkStaffed([{ name, spec }], orgs, teams);
      return parts;
    });
    const absent = problemsOf(spec).filter(({ path }) => !dead.some((part) => part.path === path));
    for (const { path, reason } of [...dead, ...absent]) {
      const { file, line, column } = document.placeOf(path);
      warn(session.terminal, `${file}:${line}:${column}: ${reason}`);
    }
    const weakness = singleOrgWeakness(spec, orgs);
    if (weakness !== undefined) warn(session.terminal, `policy ${name}: ${weakness}`);
  }
}

/** How one person gets around a policy that excludes the author, if there is one organisation with several voters. */
function singleOrgWeakness({ require }: PolicySpec, orgs: readonly Organisation[]): string | undefined {
  const [sole, other] = orgs.filter(canVote);
  if (sole === undefined || other !== undefined || voters(sole).length < 2) return undefined;
  if ((require.excludeAuthor === 'none' && require.approvers === undefined) || sole.votesRequired > 1) return undefined;
  return require.excludeAuthor === 'org' && require.approvers === undefined
    ? 'with one organisation, authors can approve their own changes; to prevent it, write excludeAuthor: person'
    : 'one member alone can still change or delete this policy; to prevent that, run `kubectl chain propose member --votes-required 2`';
}
