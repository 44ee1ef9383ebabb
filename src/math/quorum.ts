/** The consensus core refuses more. The ledger gives it at most 23; the simulator also runs it in place of CometBFT. */
export const validatorsMax = 64;

/** True for more than two thirds, computed without division. With `>=`, two quorums might have no correct validator in common. */
export function isQuorum(votes: number, validators: number): boolean {
  return 3 * votes > 2 * validators;
}

/** The smallest number of votes that is a quorum: floor(2n/3) + 1. */
export function quorumOf(validators: number): number {
  return Math.floor((2 * validators) / 3) + 1;
}

/** f = n - q: how many validators may be faulty. Among f + 1 senders there is at least one correct one. */
export function faultyMax(validators: number): number {
  return validators - quorumOf(validators);
}
