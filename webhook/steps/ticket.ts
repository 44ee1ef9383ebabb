import { readTicketRequest } from '../../src/codec/ticket-request.ts';
import type { Step } from './step.ts';

/** A dry run by which a person asks for tickets, or makes one ready. The API server shows the warnings of all webhooks. */
export const ticket: Step = ({ review: { subject } }, { ledger }) => {
  const { dryRun, operation, group, resource, subresource, name, user } = subject;
  const isRequest = dryRun && operation === 'CREATE' && group === '' && resource === 'configmaps' && subresource === '';
  const use = isRequest ? readTicketRequest(name) : undefined;
  if (use === undefined || ledger.ticketAnswer === undefined) return undefined;
  return { outcome: 'dry-run', warnings: [ledger.ticketAnswer(user, use)] };
};
