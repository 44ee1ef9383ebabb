import { entry } from '../../errors/define.ts';

export const receiptsErrors = {
  LEDGER_PLACE: entry<{ height: number; block: number }>(
    409,
    (p) => `block ${p.block} cannot contain a change that was signed after block ${p.height}`,
    'No action needed: the node that submitted the change signs the next admission request with its newest block.',
  ),
  LEDGER_RECEIPTS_OFF: entry<Record<string, never>>(
    409,
    () => 'the change was signed for receipts, but receipts are turned off on this chain',
    'If a vote has just turned receipts on, repeat the request: this node has not executed that block yet.',
  ),
  LEDGER_EPOCH: entry<{ node: string; epoch: number; reason: string }>(
    409,
    (p) => `the report of ${p.node} about epoch ${p.epoch} was not used: ${p.reason}`,
    'No action needed: nodes resend the report if it is still needed.',
  ),
};
