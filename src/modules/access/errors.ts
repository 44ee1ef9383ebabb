import { entry } from '../../errors/define.ts';

export const accessErrors = {
  GOVERNANCE_ACCESS: entry<{ proposal: number }>(
    403,
    (p) => `the access that proposal/${p.proposal} granted has admitted this request`,
    'No action needed. To list all uses: kubectl chain audit --decision ACCESS.',
  ),
  GOVERNANCE_ACCESS_REFUSED: entry<{ reason: string }>(
    409,
    (p) => `access for an incident: ${p.reason}`,
    'See which access is open: kubectl chain status. How to ask for one: kubectl chain propose access --help.',
  ),
};
