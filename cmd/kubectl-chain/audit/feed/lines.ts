import { configTitle } from '../../../../src/client/config-title.ts';
import type { LoggedBlock, LoggedRecord } from '../../../../src/client/log-range.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { actorOf } from '../../../../src/ledger/audit-index.ts';
import type { Validator } from '../../../../src/types/chain.ts';
import { orgOfNode } from '../../../../src/review/chain/replicas.ts';
import { jsonText } from '../../core/output/json.ts';
import { isHousekeeping, NO_SUBJECT, subjectOf } from '../../../../src/review/records/transaction-views.ts';
import { passkeyApprovers } from '../history/approvals/approvers.ts';
import type { Row } from '../report/row.ts';

/** The place of a line. `chain`: the first 16 digits of the genesis hash. */
export interface Cursor {
  readonly chain: string;
  readonly index: number;
  readonly entry: number;
}

export interface Line extends Cursor {
  /** With its newline. */
  readonly text: string;
}

export function parseCursor(text: string): Cursor | undefined {
  const [, chain, index, entry] = /^([0-9a-f]{16}):(\d{1,15}):(\d{1,6})$/.exec(text) ?? [];
  return chain === undefined ? undefined : { chain, index: Number(index), entry: Number(entry) };
}

export const isAfter = (a: Cursor, b: Cursor): boolean =>
  a.index > b.index || (a.index === b.index && a.entry > b.entry);

/** What the report says about a line. */
export type Account = Partial<Row> & { readonly retryOf?: number | undefined };

/** `changes`: what a finding that closes has reported. */
export type Outcome = Row & { readonly changes?: readonly Row[] };

function accountFields(account: Account = {}): object {
  const {
    basis = '',
    exception = null,
    object = '',
    author = '',
    approvers = [],
    policies = [],
    notes = [],
    retryOf = null,
  } = account;
  const byPasskey = passkeyApprovers(approvers);
  return {
    basis,
    exception,
    object,
    author,
    approvers: approvers.map(({ member }) => member),
    policies,
    notes,
    retryOf,
    ...(byPasskey.length > 0 && { byPasskey }),
    ...(account.secondPerson !== undefined && { secondPerson: account.secondPerson }),
    ...(account.agreedBy && { agreedBy: account.agreedBy }),
    ...(account.source && { source: account.source }),
  };
}

/** Fields may be added, never removed. `accounts`: by entry. */
export function linesOf(
  chain: string,
  { index, leaf, transaction }: LoggedRecord,
  timeMs: number,
  accounts: readonly Account[],
  validators: readonly Validator[],
): readonly Line[] {
  const { payload } = transaction;
  const { result } = leaf;
  const stored =
    payload.kind === 'observation'
      ? payload.results.map(({ decision, persisted }) => ({ index: decision, persisted }))
      : [];
  const sees = payload.kind === 'observation' ? payload.sees : undefined;
  if (isHousekeeping(payload) && stored.length === 0 && sees === undefined) return [];
  const actors =
    payload.kind === 'spooled-record'
      ? payload.entries.map((one) => ('gap' in one ? payload.node : one.attributes.user))
      : [actorOf(payload)];
  return actors.map((actor, entry) => {
    const grant = accounts[entry]?.grant ?? result.grant;
    const subject = subjectOf(payload, { result, entry, state: new Map() });
    const line = {
      cursor: `${chain}:${index}:${entry}`,
      time: timeOf(timeMs),
      index,
      entry,
      height: leaf.height,
      type: payload.kind,
      actor,
      ...subject,
      org: orgOfNode(validators, subject.org),
      decision: result.decision,
      code: result.code,
      proposal: result.proposal ?? ('proposal' in payload ? payload.proposal : null),
      ...(grant && { grant }),
      ...(result.otherCompany && { otherCompany: result.otherCompany }),
      binding: result.binding ?? '',
      witnesses: result.witnesses,
      ticket: payload.kind === 'mutation' && payload.ticket !== undefined,
      configuration: payload.kind === 'proposal' ? payload.config.map((one) => configTitle(one)) : [],
      stored,
      transaction: transaction.hash,
      ...(sees !== undefined && { sees }),
      ...(payload.kind === 'finding' && { objects: payload.objects }),
      ...accountFields(accounts[entry]),
    };
    return { chain, index, entry, text: `${jsonText(line)}\n` };
  });
}

/** For what came about in a block without a record of its own. It has the index of the block's leaf, and all fields of the other lines. */
export function outcomeLine(chain: string, { index, block }: LoggedBlock, entry: number, row: Outcome): Line {
  const changes = row.changes?.map(({ namespace, object, time, reason, notes }) => ({
    namespace,
    object,
    time,
    reason,
    notes,
  }));
  const { cluster, namespace, operation, reason, proposal, time: since, until = null, diff } = row;
  const line = {
    cursor: `${chain}:${index}:${entry}`, time: timeOf(block.timeMs), index, entry, height: block.height, type: 'outcome', actor: '',
    ...NO_SUBJECT, cluster, namespace, operation, reason, decision: 'DONE', code: 'OK', proposal, binding: '', witnesses: [], ticket: false,
    configuration: [], stored: [], transaction: '', ...accountFields(row), since, until, diff,
    ...(changes && { finding: row.finding, ratification: row.ratification, changes }),
  }; // prettier-ignore
  return { chain, index, entry, text: `${jsonText(line)}\n` };
}
