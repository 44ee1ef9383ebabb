import { writeFile } from 'node:fs/promises';
import * as z from 'zod';
import { builtInOperator, checkCondition } from '../change/index.ts';
import { openNodeDescriptor } from '../client/descriptor.ts';
import { canonicalText, decodeWith } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { durationSchema, parameterSchema, withChainDeadlines } from '../files/duration.ts';
import { parseTime } from '../files/time.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { openText } from '../files/text.ts';
import { committeeOf } from '../governance/electors.ts';
import type { PolicySpec } from '../governance/policy.ts';
import { parsePolicySpec } from '../governance/policy-parse.ts';
import { APP_VERSION_OLDEST_SERVED, SINCE_VERSION } from '../types/rules.ts';
import { APP_VERSION_NEWEST, genesisBytes, loadGenesis, type LoadedGenesis } from '../ledger/index.ts';
import { PARAM_RANGES } from '../ledger/params-range.ts';
import { unreachablePartsOf, type UnreachablePart } from '../modules/committee/policy-reach.ts';
import { gateScopeShape, operatorSchema, replicaAddressesSchema, storeDefinitionShape } from '../schema/chain.ts';
import type { ChainParams, ConfigPolicy, Genesis, Member, Organisation } from '../types/chain.ts';
import { descriptorLine, documentIn, readText } from '../config/files.ts';

export const PARAMS_OF_NEW_CHAIN: ChainParams = {
  timeoutProposeMs: 500,
  timeoutProposeDeltaMs: 250,
  timeoutVoteMs: 250,
  timeoutVoteDeltaMs: 100,
  timeoutMaxMs: 30_000,
  blockBytesMax: 2 * 1024 * 1024,
  blockTxsMax: 2_000,
  precisionMs: 500,
  messageDelayMs: 2_000,
  bodyRetentionMs: 400 * 86_400_000,
  proposalRetentionMs: 30 * 86_400_000,
  ungovernedBodyRetentionMs: 30 * 86_400_000,
  receipts: true,
};

export const configPolicyDefault: ConfigPolicy = { rule: 'majority', delayMs: 0, votingMs: 7 * 86_400_000 };

/** The plan that the organisations agreed on, as one file that each of them reads. */
const planSchema = z.strictObject({
  apiVersion: z.literal('kubectl-chain.dev/v1alpha1'),
  kind: z.literal('GenesisPlan'),
  chainName: z.string(),
  appVersion: z
    .number()
    .int()
    .min(APP_VERSION_OLDEST_SERVED, {
      error: `a new chain cannot use rules older than version ${APP_VERSION_OLDEST_SERVED}; remove this line to get the newest`,
    })
    .max(APP_VERSION_NEWEST)
    .default(APP_VERSION_NEWEST),
  /** Without a zone it is UTC, because a plan must give the same genesis on every machine. */
  created: z.string().transform((text, context) => {
    const time = parseTime(text, 'UTC');
    if ('firstMs' in time) return time.firstMs;
    context.addIssue({ code: 'custom', message: `${text}: ${time.problem}` });
    return z.NEVER;
  }),
  clusters: z
    .array(
      z.strictObject({
        name: z.string(),
        uid: z.string().default(''),
        hooks: z.array(z.strictObject({ name: z.string(), orgs: z.array(z.string()) })),
        observers: z.array(z.string()).default([]),
        operators: z.array(operatorSchema).default([]),
        ...gateScopeShape,
      }),
    )
    .default([]),
  bindings: z
    .array(
      z.strictObject({
        cluster: z.string(),
        user: z.string(),
        org: z.string(),
        member: z.string().nullable().default(null),
      }),
    )
    .default([]),
  policies: z.array(z.strictObject({ name: z.string(), spec: z.unknown().transform(withChainDeadlines) })).default([]),
  configPolicy: z
    .strictObject({ rule: z.enum(['majority', 'two-thirds', 'all']), delay: durationSchema, voting: durationSchema })
    .default({
      rule: configPolicyDefault.rule,
      delay: configPolicyDefault.delayMs,
      voting: configPolicyDefault.votingMs,
    }),
  params: z
    .strictObject({
      ...Object.fromEntries(Object.keys(PARAM_RANGES).map((name) => [name, parameterSchema(name).exactOptional()])),
      receipts: z.literal(true, { error: 'every new chain has receipts; remove this setting' }).exactOptional(),
    })
    .default({}),
  store: z.strictObject(storeDefinitionShape).exactOptional(),
  replicas: replicaAddressesSchema.exactOptional(),
});

/**
 * Creates the genesis from a plan and the descriptors of the organisations. Deterministic: each organisation runs it and compares the hash.
 * Validators are sorted by name; this order decides who proposes first.
 */
export async function makeGenesis(
  planFile: string,
  descriptorFiles: readonly string[],
  warn: (text: string) => void = () => undefined,
): Promise<LoadedGenesis> {
  const document = documentIn('GenesisPlan', planFile, readText('genesis plan', planFile));
  const plan = document.check(() => decodeWith(planSchema, document.value, 'genesis plan'));
  const descriptors = descriptorFiles
    .map((file) => openNodeDescriptor(file, descriptorLine('node descriptor', file)))
    .toSorted((a, b) => (a.org < b.org ? -1 : 1));
  plan.policies.forEach(({ name, spec }, i) => {
    const parsed = document.check(() => parsePolicySpec(spec, plan.appVersion), ['policies', i]);
    document.check(() => checkCondition(parsed.when, plan.appVersion), ['policies', i]);
    for (const { path, reason } of deadParts(name, parsed, plan.clusters)) {
      const place = document.placeOf(`policies[${i}].${path}`);
      warn(`${place.file}:${place.line}:${place.column}: policy ${name}: ${reason}`);
    }
  });
  plan.clusters.forEach(({ operators }, i) => {
    const user = builtInOperator(operators);
    const reason = `${user} belongs to the control plane, whose permissions are built in`;
    if (user !== undefined)
      throw new ChainError('LEDGER_GENESIS_OPERATOR', { path: `/clusters/${i}/operators`, reason });
  });
  const genesis = {
    v: 1,
    chainName: plan.chainName,
    createdMs: plan.created,
    appVersion: plan.appVersion,
    validators: descriptors.map(({ validator }) => validator),
    orgs: descriptors.map(({ org, members, votesRequired }) => ({
      name: org,
      members,
      votesRequired,
      ...foundingCommittee(members, plan.appVersion),
    })),
    clusters: plan.clusters.map(({ operators, ...cluster }) =>
      operators.length === 0 ? cluster : { ...cluster, operators },
    ),
    bindings: plan.bindings,
    // As `propose policy` puts them in force.
    policies: plan.policies.map(({ name, spec }) => ({ name, spec: { binding: 'result', ...(spec as object) } })),
    configPolicy: {
      rule: plan.configPolicy.rule,
      delayMs: plan.configPolicy.delay,
      votingMs: plan.configPolicy.voting,
    },
    params: { ...PARAMS_OF_NEW_CHAIN, ...plan.params },
    ...(plan.store && { store: plan.store }),
    ...(plan.replicas && { replicas: plan.replicas }),
  };
  // Encodes and decodes it again, so that the checks see what the others will read.
  return loadGenesis(genesisBytes(genesis as unknown as Genesis), nativeBackend);
}

/** The voters who found a chain are its committee, so that a later colleague gets a seat only by a vote. */
export function foundingCommittee(
  members: readonly Pick<Member, 'name' | 'roles'>[],
  appVersion: number,
): Pick<Organisation, 'committee'> {
  const names = members.filter(({ roles }) => roles.includes('member')).map(({ name }) => name);
  return appVersion < SINCE_VERSION.teams || names.length === 0 ? {} : { committee: [...new Set(names)].sort() };
}

/** These are only warnings, because the organisations may compute the genesis with different releases. */
function deadParts(
  policy: string,
  spec: PolicySpec,
  clusters: Parameters<typeof unreachablePartsOf>[2],
): readonly UnreachablePart[] {
  try {
    return unreachablePartsOf(policy, spec, clusters);
  } catch (error) {
    if (!isChainError(error, 'GOVERNANCE_POLICY_NEVER_MATCHES')) throw error;
    const { path = 'spec', reason } = error.payload;
    return [{ path, reason: `it can never match: ${reason}` }];
  }
}

/** Writes the canonical bytes. Throws NODE_FILE_EXISTS instead of replacing an existing trust root. */
export async function writeGenesis(file: string, genesis: LoadedGenesis): Promise<void> {
  try {
    await writeFile(file, genesis.bytes, { flag: 'wx' });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'EEXIST')
      throw new ChainError('NODE_FILE_EXISTS', { file }, { cause });
    throw cause;
  }
}

export async function readGenesis(file: string): Promise<LoadedGenesis> {
  return openText(file, readText('genesis', file), (bytes) => loadGenesis(bytes, nativeBackend));
}

/** One line that people can compare by telephone. */
export function describeGenesis({ genesis, hash }: LoadedGenesis): string {
  return canonicalText({
    genesisHash: hash,
    chainName: genesis.chainName,
    validators: genesis.validators.map(({ id }) => id),
    committee: genesis.orgs.flatMap((org) => committeeOf(org).map(({ name }) => `${org.name}/${name}`)),
  });
}
