import * as z from 'zod';
import { hash, memberAlgorithm, ms, name, orgId, validatorId } from './scalars.ts';

export const head = { v: z.literal(1), alg: z.literal('ed25519'), chain: hash };
const base = { ...head, notAfterMs: ms };
export const person = { org: orgId, member: name };

export const ofNode = <K extends string>(kind: K) => ({ ...base, kind: z.literal(kind), node: validatorId });
export const ofMember = <K extends string>(kind: K) => ({
  ...base,
  alg: memberAlgorithm,
  kind: z.literal(kind),
  ...person,
});
