import { allOf } from '../../../src/codec/english.ts';
import { sshKeyOf, type SshKey } from '../../../src/codec/ssh-key.ts';
import { decodeSshsig, FIDO_BYTES, SIGNATURE_BYTES } from '../../../src/codec/sshsig.ts';
import { toHex } from '../../../src/codec/index.ts';
import {
  readTicketReply,
  REQUEST_NAME_MAX,
  TICKET_REQUEST,
  ticketRequest,
  type TicketReply,
} from '../../../src/codec/ticket-request.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { scopeProblem } from '../../../src/governance/emergency.ts';
import { hasReplicas, organisationsOf } from '../../../src/governance/replicas.ts';
import { ticketBytes } from '../../../src/modules/emergency/tickets.ts';
import type { OrgId } from '../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../src/types/chain.ts';
import { organisations } from '../../../src/review/chain/state-documents.ts';
import { clusterOf, durationOption, withUnconfirmedSession } from '../core/chain/session.ts';
import { signingKey, type SigningKey } from '../core/chain/signing-key.ts';
import { KubeApi } from '../core/cluster/kube-api.ts';
import { scopesOf } from '../../../src/review/cluster/scope.ts';
import { proposeConfig } from '../core/config/propose-config.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { confirm } from '../core/terminal/confirm.ts';
import { countOption } from '../core/terminal/count-option.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { noTickets } from './emergencies.ts';
import { inline } from '../../../src/text/terminal.ts';
import { warn } from '../core/terminal/tell.ts';

const dayMs = 86_400_000;
const countMax = 20;
const countDefault = 3;
/** Each ticket is at one node of the first webhook, and nobody knows which of them will be left. */
const countForEach = 2;

export interface TicketOptions extends SigningOptions {
  readonly namespace?: readonly string[];
  readonly member?: string;
  readonly for?: string;
  readonly count?: string;
}

/** Proposes tickets for changes while the chain has no quorum. */
export function issueTickets(terminal: Terminal, words: readonly string[], options: TicketOptions): Promise<void> {
  const match = scopesOf(words, options.namespace);
  const problem = scopeProblem(match);
  if (problem !== undefined) throw usageError(`tickets: ${problem}`);
  const forMs = durationOption('--for', options.for, 90 * dayMs);
  if (forMs > 365 * dayMs) throw usageError(`--for ${options.for}: must be at most 365d`);
  const asked = countOption('--count', options.count, countMax);
  const [, org, member] = /^([^/]+)\/(.+)$/.exec(options.member ?? '') ?? [];
  if (options.member !== undefined && org === undefined)
    throw usageError(`--member ${options.member}: must be ORG/NAME`);
  return proposeConfig(terminal, options, async (session, identity) => {
    const validators = (await session.reader.validatorSets()).at(-1)?.validators ?? [];
    if (organisationsOf(validators).length === 1) throw usageError(inline(noTickets(hasReplicas(validators))));
    const owner = { org: (org ?? identity.org) as OrgId, member: member ?? identity.member.name };
    const { name: cluster, hooks } = await clusterOf(session);
    const nodes = hooks[0]?.orgs.length ?? 1;
    const count = asked ?? Math.min(countMax, Math.max(countDefault, nodes * countForEach));
    if (count < nodes)
      terminal.stderr(`note: ${nodes} nodes share these tickets, so ${nodes - count} of them will have none\n`);
    const members = (await organisations(session)).find(({ name }) => name === owner.org)?.members;
    if (!fitsRequestName(hooks, members?.find(({ name }) => name === owner.member)?.key ?? '', terminal.nowMs()))
      warn(
        terminal,
        'these tickets may be unusable, because the names of the organisations that answer the webhooks are too long to fit into a ticket request',
      );
    return [{ type: 'tickets-put', ...owner, cluster, match, untilMs: terminal.nowMs() + forMs, count }];
  });
}

/** Whether the longest request for a ticket of this key fits into the name of a ConfigMap. */
function fitsRequestName(hooks: ClusterRecord['hooks'], key: string, timeMs: number): boolean {
  const orgs = hooks.flatMap((hook) => hook.orgs.toSorted((a, b) => a.length - b.length).slice(-1));
  const signature = '00'.repeat(SIGNATURE_BYTES + (sshKeyOf(key)?.isFido === true ? FIDO_BYTES : 0));
  return ticketRequest({ id: 999_999, number: countMax, orgs, timeMs, signature }).length <= REQUEST_NAME_MAX;
}

/** Makes a ticket ready for the next change of this Kubernetes user. It needs only the API server, because no node can be reached otherwise. */
export async function useTicket(
  terminal: Terminal,
  options: SigningOptions & { readonly namespace?: string },
): Promise<void> {
  await withUnconfirmedSession(terminal, options, async ({ home, config, chain }) => {
    const kube = new KubeApi(terminal, options);
    const ask = async (name: string): Promise<readonly TicketReply[]> => {
      const where = options.namespace === undefined ? [] : [`--namespace=${options.namespace}`];
      const request = ['create', 'configmap', name, '--dry-run=server', '--validate=false', ...where];
      const replies = (await kube.warnings(request)).flatMap((line) => readTicketReply(line) ?? []);
      const refusals = replies.filter(({ word }) => word === 'refuses');
      if (refusals.length > 0) throw refuse(refusals.map(({ org, text }) => `${org}: ${inline(text)}`).join('; '));
      if (replies.length === 0)
        throw refuse('no node answered the request for a ticket; use -n with a namespace that the gate covers');
      return replies;
    };
    const offers = await ask(TICKET_REQUEST);
    const offeredMs = terminal.nowMs();
    const orgs = offers.map(({ org }) => org);
    const [first = '', ...others] = offers.map(({ text }) => text);
    const ticket = first.split(' ').find((one) => others.every((text) => text.split(' ').includes(one)));
    if (ticket === undefined || ticket === '')
      throw refuse(`this Kubernetes user has no unused ticket at the nodes of ${allOf(orgs)}`);
    if (options.dryRun === true)
      return printOutcome(terminal, options, `ticket/${ticket}`, 'would be made ready (dry run)');
    await confirm(terminal, options, `use ticket ${ticket} for your next change`);
    const [id, number] = ticket.split('.').map(Number) as [number, number];
    const key = await signingKey(terminal, home, config.defaultKey, options);
    // By the clock of the nodes, after the passphrase.
    const timeMs = Math.max(...offers.map((offer) => offer.timeMs)) + terminal.nowMs() - offeredMs;
    const signature = toHex(await bareSignature(key, ticketBytes(chain.genesisHash, { id, number, orgs, timeMs })));
    const name = ticketRequest({ id, number, orgs, timeMs, signature });
    if (name.length > REQUEST_NAME_MAX)
      throw refuse('the names of the organisations are too long to fit into a ticket request');
    await ask(name);
    terminal.stderr('make your change within a minute; this ticket allows only one change\n');
    await printOutcome(terminal, options, `ticket/${ticket}`, 'ready', { ticket, orgs });
  });
}

/** The type of the key decides the algorithm, because a ticket is short enough for a card. */
async function bareSignature(
  { sign, publicKey, algorithms: [algorithm] }: SigningKey,
  message: Uint8Array,
): Promise<Uint8Array> {
  const signature = await sign(message, algorithm, 'use the ticket');
  return algorithm === 'sshsig' ? (decodeSshsig(sshKeyOf(publicKey) as SshKey, signature) as Uint8Array) : signature;
}

const refuse = (reason: string): ChainError => new ChainError('CLI_TICKET', { reason });
