import * as z from 'zod';
import type {
  BodyHeldPayload,
  ProposalPayload,
  ReviewsPayload,
  ClaimPayload,
  CommentPayload,
  BallotPayload,
  WithdrawalPayload,
} from './types.ts';
import {
  CHANGES_MAX,
  COMMENT_MAX,
  CONFIG_CHANGES_MAX,
  NAME_MAX,
  NONCE_MAX,
  OUTDATED_MAX,
  REASON_MAX,
  RELEASED_MAX,
  RELEASE_CLUSTERS_MAX,
  REVIEW_PAGE_MAX,
  TITLE_MAX,
  USER_MAX,
} from '../../schema/limits.ts';
import { wordsOf } from '../../schema/audit-keys.ts';
import { ofMember, ofNode } from '../../schema/payload-base.ts';
import { resultPartsSchema } from '../../schema/change.ts';
import { grantListSchema } from '../../schema/grant.ts';
import { clusterId, count, hash, positive, text } from '../../schema/scalars.ts';
import { sourceSchema } from '../../schema/source.ts';
import type { ConfigChange } from '../../types/config-change.ts';
import { noIndexes, type TransactionFormats } from '../../schema/format.ts';
import { POLICIES_MAX } from '../../governance/policy.ts';

const outdated = z.exactOptional(z.array(resultPartsSchema).min(1).max(OUTDATED_MAX));

const review = z.strictObject({ change: count, object: hash, base: hash, result: hash, delta: z.exactOptional(hash) });
const reviews = z.exactOptional(
  z
    .array(z.union([review, hash]))
    .min(1)
    .max(CHANGES_MAX),
);

const target = z.strictObject({
  change: count,
  object: hash,
  namespace: text(NAME_MAX),
  needs: z.union([z.enum(['base', 'absence', 'existence', 'state']), hash]),
  generated: z.exactOptional(z.literal(true)),
});
const targets = z.exactOptional(z.array(target).min(1).max(CHANGES_MAX));
const grants = z.exactOptional(grantListSchema);

const reviewPage: z.ZodType<ReviewsPayload> = z.strictObject({
  ...ofMember('reviews'),
  nonce: z.string().min(1).max(NONCE_MAX),
  reviews: z.array(review).min(1).max(REVIEW_PAGE_MAX),
});

const releasePart = z.strictObject({
  cluster: clusterId,
  details: hash,
  title: text(TITLE_MAX).min(1),
  digests: z.array(hash).min(1).max(CHANGES_MAX),
  policies: z.array(hash).min(1).max(POLICIES_MAX),
  outdated,
  reviews,
  targets,
  grants,
});

const proposal = (configChange: z.ZodType<ConfigChange>): z.ZodType<ProposalPayload> =>
  z
    .strictObject({
      ...ofMember('proposal'),
      nonce: z.string().min(1).max(NONCE_MAX),
      reason: text(REASON_MAX),
      source: z.exactOptional(sourceSchema),
      cluster: z.union([clusterId, z.literal('')]),
      details: z.union([hash, z.literal('')]),
      title: text(TITLE_MAX),
      digests: z.array(hash).max(CHANGES_MAX),
      policies: z.array(hash).max(POLICIES_MAX),
      config: z.array(configChange).max(CONFIG_CHANGES_MAX),
      outdated,
      reviews,
      targets,
      grants,
      caller: z.exactOptional(text(USER_MAX)),
      release: z.exactOptional(
        z.strictObject({
          also: z.array(releasePart).max(RELEASE_CLUSTERS_MAX - 1),
          replaces: z.array(positive).max(RELEASED_MAX),
          task: z.exactOptional(z.literal(true)),
        }),
      ),
    })
    .refine((p) => p.digests.length > 0 !== p.config.length > 0, {
      path: ['digests'],
      message: 'either digests or config, not both, not none',
    })
    .refine((p) => [p, ...(p.release?.also ?? [])].every(hasOrderedTargets), {
      path: ['targets'],
      message: 'one target for each digest, in their order',
    })
    .refine((p) => p.caller === undefined || (p.release === undefined && p.digests.length > 0), {
      path: ['caller'],
      message: 'neither a release nor a configuration has a caller',
    })
    .refine((p) => isNamedTogether(p.digests.length > 0, p), {
      path: ['cluster'],
      message: 'cluster, details, title and policies are named for changes, empty for config',
    })
    .refine(
      ({ cluster, release }) =>
        release === undefined || areDistinct([cluster, ...release.also.map((part) => part.cluster)]),
      {
        path: ['release'],
        message: 'a release has changes, and names each cluster once',
      },
    );

function hasOrderedTargets({ digests, targets: stated }: Pick<ProposalPayload, 'digests' | 'targets'>): boolean {
  return stated === undefined || (stated.length === digests.length && stated.every(({ change }, i) => change === i));
}

function areDistinct(clusters: readonly string[]): boolean {
  return !clusters.includes('') && new Set(clusters).size === clusters.length;
}

function isNamedTogether(hasChanges: boolean, { cluster, details, title, policies }: ProposalPayload): boolean {
  return [cluster !== '', details !== '', title !== '', policies.length > 0].every((named) => named === hasChanges);
}

const bodyHeld: z.ZodType<BodyHeldPayload> = z.strictObject({
  ...ofNode('body-held'),
  proposal: positive,
  details: hash,
  gathered: z.exactOptional(z.literal(true)),
});

const claim: z.ZodType<ClaimPayload> = z
  .strictObject({
    ...ofMember('claim'),
    proposal: positive,
    sequence: count,
    claim: z.boolean(),
    termsHash: z.exactOptional(hash),
    reason: z.exactOptional(text(REASON_MAX).min(1)),
  })
  .refine((p) => p.reason === undefined || (p.claim && p.termsHash !== undefined), {
    path: ['reason'],
    message: 'only a claim that names its terms gives a reason',
  });

const ballot: z.ZodType<BallotPayload> = z.strictObject({
  ...ofMember('ballot'),
  alg: z.enum(['ed25519', 'sshsig', 'passkey']),
  proposal: positive,
  sequence: count,
  choice: z.enum(['approve', 'reject', 'abstain']),
  reason: text(REASON_MAX),
  termsHash: hash,
});

const withdrawal: z.ZodType<WithdrawalPayload> = z.strictObject({
  ...ofMember('withdrawal'),
  proposal: positive,
});

const comment: z.ZodType<CommentPayload> = z.strictObject({
  ...ofMember('comment'),
  nonce: z.string().min(1).max(NONCE_MAX),
  proposal: positive,
  text: text(COMMENT_MAX).min(1),
});

const byWords = (...texts: readonly string[]) => wordsOf(...texts).map((word) => ['word', word] as const);

export const transactions = {
  reviews: { schema: reviewPage, indexes: noIndexes },
  'body-held': { schema: bodyHeld, indexes: noIndexes },
  claim: { schema: claim, indexes: ({ reason = '' }) => byWords(reason) },
  ballot: { schema: ballot, indexes: ({ reason }) => byWords(reason) },
  comment: { schema: comment, indexes: (payload) => byWords(payload.text) },
  withdrawal: { schema: withdrawal, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

/** Not in the table above, because it contains the configuration changes of all modules. */
export const proposalFormat = (configChange: z.ZodType<ConfigChange>): TransactionFormats['proposal'] => ({
  schema: proposal(configChange),
  indexes: ({ release, reason, source }, { proposal: first }) => [
    // A release opens one proposal for each cluster; its result names the first.
    ...(first === null ? [] : (release?.also ?? []).map((_, i) => ['proposal', String(first + 1 + i)] as const)),
    ...byWords(reason, source?.url ?? ''),
  ],
});

export const configChanges = {};
