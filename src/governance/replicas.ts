/**
 * A company that is alone on its chain can run its node as several replicas. Each is a validator, and all have the same `org`, so they add no vote
 * and no witness. Replica 0 is the node with which the company began, and its id is the name of the company.
 */
import type { OrgId, ValidatorId } from '../types/brand.ts';
import type { Validator } from '../types/chain.ts';

type Named = Pick<Validator, 'id' | 'org'>;

export const REPLICA_COUNTS: readonly number[] = [1, 4, 7];
export const REPLICAS_MAX = Math.max(...REPLICA_COUNTS);

const LABEL_LENGTH_MAX = 63;

export const replicaId = (org: string, replica: number): ValidatorId =>
  (replica === 0 ? org : `${org}-replica-${replica}`) as ValidatorId;

/** 0 for the only node of an organisation too. */
export const replicaNumber = ({ id, org }: Named): number =>
  (id as string) === org ? 0 : Number(id.slice(id.lastIndexOf('-') + 1));

export const hasReplicas = (validators: readonly Named[]): boolean => validators.some((one) => replicaNumber(one) > 0);

/** Use this wherever validators are counted as independent parties. */
export const organisationsOf = (validators: readonly Pick<Validator, 'org'>[]): readonly OrgId[] => [
  ...new Set(validators.map(({ org }) => org)),
];

/** A single node needs no address, so its list is empty. */
export const replicaCount = (addresses: readonly string[] = []): number => Math.max(1, addresses.length);

/** Why a company cannot have this many replicas; undefined if it can. */
export function replicaCountProblem(org: string, count: number): string | undefined {
  if (count === 2 || count === 3)
    return `with ${count} replicas, every one of them must run, which is worse than a single node: choose 1, 4 or 7`;
  if (!REPLICA_COUNTS.includes(count)) return `${count} replicas are not possible: choose 1, 4 or 7`;
  const excess = replicaId(org, count - 1).length - LABEL_LENGTH_MAX;
  return excess > 0 ? `replicas need a company name of at most ${org.length - excess} characters` : undefined;
}
