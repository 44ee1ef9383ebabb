import type * as z from 'zod';
import { readPolicies } from '../../../src/execution/active-config.ts';
import { overriddenPolicies } from '../../../src/modules/access/coverage.ts';
import { ACCESS_VERBS, accessNames, accessNamespaces } from '../../../src/modules/access/formats.ts';
import type { AccessGrant, AccessVerb } from '../../../src/modules/access/types.ts';
import { ACCESS_MS_MAX, SCOPE_LIST_MAX } from '../../../src/schema/limits.ts';
import { clusterNameOf, durationOption, withSession } from '../core/chain/session.ts';
import { evaluateOnState } from '../../../src/review/chain/state-documents.ts';
import { submitConfig } from '../core/config/propose-config.ts';
import type { SigningOptions } from '../core/output/options.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { boundUsers, incidentOption } from './incident.ts';
import { DEFAULT_REPLICAS } from '../../../src/change/index.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { matchingReason, withReasonBeforePassphrase } from '../core/proposals/required-reason.ts';
import { identityOf } from '../core/chain/identity.ts';
import { requirementsOf } from '../../../src/governance/requirement.ts';

const HOUR_MS = 3_600_000;

export interface AccessOptions extends SigningOptions {
  readonly namespace?: readonly string[];
  readonly allow?: readonly string[];
  readonly name?: readonly string[];
  readonly replicas?: string;
  readonly for?: string;
  readonly kubeUser?: string;
}

/** The signer asks for access for its own Kubernetes user. */
export async function proposeAccess(terminal: Terminal, options: AccessOptions): Promise<void> {
  const scope = scopeOf(options);
  const reason = incidentOption('--reason', options.reason);
  const forMs = durationOption('--for', options.for, HOUR_MS);
  if (forMs < 1 || forMs > ACCESS_MS_MAX)
    throw usageError(`--for ${options.for}: must be more than 0, and at most ${ACCESS_MS_MAX / HOUR_MS}h`);
  await withSession(terminal, options, async (session) => {
    const cluster = await clusterNameOf(session);
    const reasoned = await withReasonBeforePassphrase(session, { ...options, reason }, (inForce) =>
      overriddenPolicies(inForce, { cluster, user: options.kubeUser ?? '', ...scope }),
    );
    const identity = await identityOf(session, options);
    const users = await boundUsers(session, cluster, identity);
    const user = options.kubeUser ?? (users.length === 1 ? users[0] : undefined);
    if (user === undefined || !users.includes(user))
      throw usageError(`--kube-user must be one of your Kubernetes users: ${users.join(', ')}`);
    const grant: AccessGrant = {
      type: 'access-grant',
      org: identity.org,
      member: identity.member.name,
      cluster,
      user,
      ...scope,
      forMs,
    };
    const policies = await evaluateOnState(session.reader, readPolicies);
    const free = grant.namespaces.find(
      (one) => overriddenPolicies(policies, { ...grant, namespaces: [one] }).length === 0,
    );
    if (free !== undefined)
      throw usageError(
        `you need no access, because no enforced policy requires votes for these actions in namespace ${free} of cluster ${cluster}`,
      );
    const requirements = requirementsOf(overriddenPolicies(policies, grant));
    const stated = { ...options, reason: await matchingReason(terminal, requirements, reasoned) };
    await submitConfig(session, identity, [grant], stated);
  });
}

function scopeOf({
  namespace,
  name,
  allow,
  replicas,
}: AccessOptions): Pick<AccessGrant, 'namespaces' | 'names' | 'verbs' | 'replicas'> {
  if (namespace === undefined) throw usageError('specify the namespace, such as -n shop');
  const verbs = verbsOf(allow);
  if (replicas !== undefined && !verbs.includes('scale'))
    throw usageError('--replicas applies only if --allow includes scale');
  return {
    namespaces: listOption('-n', namespace, accessNamespaces, 'namespace names, without wildcards'),
    ...(name && { names: listOption('--name', name, accessNames, "names without their type, such as 'web*'") }),
    verbs,
    ...(verbs.includes('scale') && { replicas: replicas === undefined ? DEFAULT_REPLICAS : rangeOf(replicas) }),
  };
}

const valuesOf = (flags: readonly string[]): readonly string[] => [
  ...new Set(flags.flatMap((flag) => flag.split(','))),
];

function listOption(flag: string, given: readonly string[], schema: z.ZodType, expected: string): readonly string[] {
  const values = valuesOf(given);
  if (!schema.safeParse(values).success)
    throw usageError(`${flag} ${values.join(',')}: give at most ${SCOPE_LIST_MAX} ${expected}`);
  return values;
}

function verbsOf(allow: readonly string[] = ACCESS_VERBS): readonly AccessVerb[] {
  const asked = valuesOf(allow);
  const verbs = ACCESS_VERBS.filter((verb) => asked.includes(verb));
  if (verbs.length < asked.length)
    throw usageError(`--allow ${asked.join(',')}: choose from ${ACCESS_VERBS.join(', ')}`);
  return verbs;
}

function rangeOf(text: string): NonNullable<AccessGrant['replicas']> {
  const [, min, max = min] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(text) ?? [];
  if (min === undefined || Number(min) > Number(max))
    throw usageError(`--replicas ${text}: must be a range MIN-MAX, such as 0-20`);
  return { min: Number(min), max: Number(max) };
}
