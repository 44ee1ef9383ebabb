/** Exit codes for the shell (docs/reference/cli.md, "Exit codes"). */
export const exitCode = {
  ok: 0,
  refused: 1,
  couldNot: 2,
  noQuorum: 3,
  noVerifiedAnswer: 4,
  waiting: 5,
  rejected: 6,
  overtaken: 7,
  notProposed: 8,
  interrupted: 130,
} as const;
