import * as z from 'zod';
import type { BrakePayload, BreakGlassPayload, BreakGlassRefundPayload, Scope, TicketUse } from './types.ts';
import {
  BRAKE_PERIODS_MAX,
  BREAK_GLASS_USES_MAX,
  EMERGENCY_MS_MAX,
  EMERGENCY_REASON_MAX,
  HOOKS_MAX,
  INCIDENT_MS_MAX,
  INCIDENT_USES_MAX,
  NAME_MAX,
  NONCE_MAX,
  SCOPE_ENTRIES_MAX,
  SCOPE_LIST_MAX,
  REVIEWS_PER_USE_MAX,
} from '../../schema/limits.ts';
import { ofMember, ofNode, person } from '../../schema/payload-base.ts';
import { clusterId, label, ms, orgId, positive, hash, count } from '../../schema/scalars.ts';
import { noIndexes, type TransactionFormats, type ConfigSchemas } from '../../schema/format.ts';

const some = <T>(entry: z.ZodType<T>) => z.array(entry).min(1).max(SCOPE_LIST_MAX);

/** As in a policy: `?`, `[`, `{` and `\\` would silently match only themselves. */
const glob = z
  .string()
  .min(1)
  .max(NAME_MAX)
  .regex(/^(?!.*\*\*)[^\s?[\]{}\\]+$/, 'a name, where * is a wildcard');

const resource = z.strictObject({
  group: z
    .string()
    .max(NAME_MAX)
    .regex(/^[a-z0-9.*-]*$/, 'an API group'),
  resource: z
    .string()
    .max(NAME_MAX)
    .regex(/^[a-z0-9.*-]+(\/[a-z0-9.*-]+)?$/, 'a resource such as deployments or deployments/*'),
});

export const scopes: z.ZodType<readonly Scope[]> = z
  .array(
    z.strictObject({
      resources: z.exactOptional(some(resource)),
      namespaces: z.exactOptional(some(glob)),
      names: z.exactOptional(some(glob)),
    }),
  )
  .min(1)
  .max(SCOPE_ENTRIES_MAX);

/** Shown in warnings and refusals. */
const oneLine = (max: number) =>
  z
    .string()
    .max(max)
    .regex(/^[^\p{Cc}]*[^\p{Cc}\s][^\p{Cc}]*$/u, 'one line of text');

export const ticketUse: z.ZodType<TicketUse> = z.strictObject({
  id: positive,
  number: positive.max(BREAK_GLASS_USES_MAX),
  orgs: z.array(orgId).min(1).max(HOOKS_MAX),
  timeMs: ms,
  signature: z.string().regex(/^[0-9a-f]{128}(?:[0-9a-f]{10})?$/, '128 or 138 lowercase hexadecimal digits'),
});

const brake: z.ZodType<BrakePayload> = z.strictObject({
  ...ofMember('brake'),
  nonce: z.string().min(1).max(NONCE_MAX),
  clusters: z.array(glob).min(1).max(SCOPE_LIST_MAX),
  match: scopes,
  team: label.exactOptional(),
  reason: oneLine(EMERGENCY_REASON_MAX),
  forMs: positive.max(EMERGENCY_MS_MAX),
});

const breakGlass: z.ZodType<BreakGlassPayload> = z.strictObject({
  ...ofMember('breakglass'),
  nonce: z.string().min(1).max(NONCE_MAX),
  team: z.exactOptional(label),
  open: z
    .strictObject({
      cluster: clusterId,
      match: scopes,
      incident: oneLine(EMERGENCY_REASON_MAX),
      forMs: positive.max(INCIDENT_MS_MAX),
      uses: positive.max(INCIDENT_USES_MAX),
      continues: count.exactOptional(),
    })
    .nullable(),
});

const refund: z.ZodType<BreakGlassRefundPayload> = z.strictObject({
  ...ofNode('breakglass-refund'),
  owner: orgId,
  record: count,
});

export const transactions = {
  brake: { schema: brake, indexes: noIndexes },
  breakglass: { schema: breakGlass, indexes: noIndexes },
  'breakglass-refund': { schema: refund, indexes: noIndexes },
} satisfies Partial<TransactionFormats>;

export const configChanges = {
  'brake-set': z.strictObject({ type: z.literal('brake-set'), org: orgId, untilMs: ms, replaces: hash }),
  'brake-plan': z.strictObject({
    type: z.literal('brake-plan'),
    clusters: some(glob),
    match: scopes,
    team: label.exactOptional(),
    reason: oneLine(EMERGENCY_REASON_MAX),
    fromMs: ms,
    untilMs: ms,
    weekly: z
      .strictObject({
        periods: z
          .array(z.tuple([ms, ms]))
          .min(1)
          .max(BRAKE_PERIODS_MAX),
        rule: oneLine(NAME_MAX),
        timeZone: oneLine(NAME_MAX),
      })
      .exactOptional(),
  }),
  'brake-end': z.strictObject({
    type: z.literal('brake-end'),
    brake: positive,
    untilMs: ms,
    resumesMs: ms.exactOptional(),
  }),
  'breakglass-ratify': z.strictObject({
    type: z.literal('breakglass-ratify'),
    org: orgId,
    id: count,
    uses: z
      .array(count)
      .min(1)
      .max(INCIDENT_USES_MAX * REVIEWS_PER_USE_MAX),
  }),
  'tickets-put': z.strictObject({
    type: z.literal('tickets-put'),
    ...person,
    cluster: clusterId,
    match: scopes,
    untilMs: ms,
    count: positive.max(BREAK_GLASS_USES_MAX),
  }),
} satisfies Partial<ConfigSchemas>;
