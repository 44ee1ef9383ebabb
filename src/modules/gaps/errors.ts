import { entry } from '../../errors/define.ts';

export const gapErrors = {
  LEDGER_CANARY_REPORT: entry<{ cluster: string; reason: string }>(
    409,
    (p) => `the report on the canaries of cluster ${p.cluster} is refused: ${p.reason}`,
    'The observer reports again. If the error persists, check the clock of its node.',
  ),
};
