import type { Archived } from '../../ledger/archive.ts';
import { KEY } from '../../execution/state-keys.ts';
import { breakGlassKey } from '../../modules/emergency/state-keys.ts';
import { proposalKey } from '../../modules/proposals/state-keys.ts';
import type { Proposal, ProposalDetails } from '../../modules/proposals/types.ts';
import type { Hash } from '../../types/brand.ts';
import type { LogReader } from '../log-reader.ts';
import { documentOf, type StateValues } from '../state-values.ts';
import type { Subject } from './approval-file.ts';
import { ratifiedBy, usesOf, waitingIn } from './approval.ts';

const proposalsPerRequest = 50;

/** The part of `ChainReader` that this directory needs. */
export interface ProposalReader extends Pick<LogReader, 'records'> {
  state(keys: readonly string[]): Promise<StateValues>;
  archived(
    ids: readonly number[],
  ): Promise<readonly { proposal: number; archived: Archived; values: StateValues['values'] }[]>;
  details(hash: Hash): Promise<ProposalDetails | undefined>;
}

/** Either the organisation whose change still waits, or the proposal that accepted it. */
interface Ratification {
  readonly org?: string;
  readonly ratification?: Proposal;
}

/** What became of a change without votes; undefined if the chain does not say, as after its organisation has left. */
export async function findRatification(reader: ProposalReader, record: Subject): Promise<Ratification | undefined> {
  const uses = usesOf(record);
  const { values: lists } = await reader.state([KEY.orgs, KEY.meta]);
  const orgs = documentOf(lists, KEY.orgs) ?? [];
  const { values } = await reader.state([KEY.meta, ...orgs.map(breakGlassKey)]);
  for (const org of orgs) {
    const glass = documentOf(values, breakGlassKey(org));
    if (glass !== undefined && waitingIn(glass, uses) !== undefined) return { org };
  }
  // No index leads from a record to its ratification. Ids grow with time, and the proposal is opened with one of the last uses, or later.
  const newest = documentOf(values, KEY.meta)?.proposals ?? 0;
  let [low, high] = [0, newest + 1];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    const [proposal] = await proposalsOf(reader, [middle]);
    if (proposal !== undefined && proposal.openedHeight < record.leaf.height) low = middle;
    else high = middle;
  }
  for (let from = Math.max(1, high - proposalsPerRequest); from <= newest; from += proposalsPerRequest) {
    const ids = Array.from({ length: Math.min(proposalsPerRequest, newest - from + 1) }, (_, i) => from + i);
    const ratification = (await proposalsOf(reader, ids)).find(
      (one) => one.state === 'EXECUTED' && ratifiedBy(one, uses) !== undefined,
    );
    if (ratification !== undefined) return { ratification };
  }
  return undefined;
}

export async function proposalsOf(reader: ProposalReader, ids: readonly number[]): Promise<readonly Proposal[]> {
  const { values } = await reader.state(ids.map(proposalKey));
  const retired = await reader.archived(ids.filter((id) => values.get(proposalKey(id)) === undefined));
  return ids.flatMap(
    (id) => documentOf(retired.find(({ proposal }) => proposal === id)?.values ?? values, proposalKey(id)) ?? [],
  );
}
