import type { ChainReader } from '../../client/reader.ts';
import type { StateValues } from '../../client/state-values.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { mayVote } from '../../governance/author.ts';
import { unusedCount } from '../../governance/transitions.ts';
import { KEY, orgKey } from '../../execution/state-keys.ts';
import { digestsOf } from '../../modules/proposals/details.ts';
import { changeUseKey, LIVE_PROPOSALS_KEY, proposalKey } from '../../modules/proposals/state-keys.ts';
import { termsHashOf } from '../../modules/proposals/terms.ts';
import type { Proposal, ProposalDetails } from '../../modules/proposals/types.ts';
import { taskKey } from '../../modules/tasks/state-keys.ts';
import type { Hash } from '../../types/brand.ts';
import type { Organisation } from '../../types/chain.ts';
import { documentOf, readDocument } from '../chain/state-documents.ts';
import { usageError } from '../../errors/usage-error.ts';
import { archivedUses, type Use } from './archived-uses.ts';
import { commentTexts } from './comments.ts';
import type { Rights } from '../rights/rows.ts';
import { usableSecondSteps } from './second-steps.ts';

export const terminalStates: ReadonlySet<string> = new Set([
  'REJECTED',
  'WITHDRAWN',
  'EXPIRED',
  'SUPERSEDED',
  'UNAVAILABLE',
  'EXECUTED',
  'FAILED',
]);

/** A proposal with the organisations that vote on it. */
export interface LoadedProposal {
  readonly proposal: Proposal;
  readonly orgs: ReadonlyMap<string, Organisation>;
  /** Its body; undefined if it was not requested, or no node has it. */
  readonly details: ProposalDetails | undefined;
  /** By index; undefined if a change is not in use, or was not requested. */
  readonly uses: readonly (Use | undefined)[];
  /** By the index of their record; undefined if they were not requested. */
  readonly commentTexts?: ReadonlyMap<number, string>;
  /** Those of `proposal.rejections` that a node still has; undefined if they were not requested. */
  readonly rejections?: readonly LoadedProposal[];
  /** It is part of a task; undefined if that was not requested. */
  readonly isTask?: boolean;
  /** See `withRights`. */
  readonly admits?: Rights;
  /** See `usableSecondSteps`. */
  readonly secondSteps?: readonly number[];
  /** Its last state, if it has left the state of the chain. */
  readonly lastInState: { readonly height: number; readonly timeMs: number } | null;
}

/** Throws CLI_NOT_FOUND if it is proven not to exist, and CLI_NOT_ARCHIVED. */
export async function loadProposal(reader: ChainReader, id: number, inFull = true): Promise<LoadedProposal> {
  const { values } = await reader.state([proposalKey(id), KEY.meta]);
  if (id > lastProposal(values)) throw new ChainError('CLI_NOT_FOUND', { what: `proposal/${id}` });
  const [loaded] = await loadFrom(reader, values, [id], inFull);
  if (loaded === undefined) throw new ChainError('CLI_NOT_ARCHIVED', { proposal: id });
  return loaded;
}

/** Without those that do not exist, or that no node has in its archive. A list needs neither bodies nor the use of each change; `inFull` requests these too. */
export async function loadProposals(
  reader: ChainReader,
  ids: readonly number[],
  inFull: boolean,
): Promise<readonly LoadedProposal[]> {
  if (ids.length === 0) return [];
  const { values } = await reader.state([...ids.map(proposalKey), KEY.meta]);
  return loadFrom(reader, values, ids, inFull);
}

const lastProposal = (values: StateValues['values']): number => documentOf(values, KEY.meta)?.proposals ?? 0;

async function loadFrom(
  reader: ChainReader,
  values: StateValues['values'],
  ids: readonly number[],
  inFull: boolean,
): Promise<readonly LoadedProposal[]> {
  const last = lastProposal(values);
  const gone = ids.filter((id) => id > 0 && id <= last && values.get(proposalKey(id)) === undefined);
  const archived = new Map((gone.length === 0 ? [] : await reader.archived(gone)).map((past) => [past.proposal, past]));
  const found = ids.flatMap((id) => {
    const past = archived.get(id);
    const proposal = documentOf(past?.values ?? values, proposalKey(id));
    return proposal === undefined ? [] : [{ proposal, lastInState: past ?? null }];
  });
  const orgs = await organisationsOf(reader, [...new Set(found.flatMap(({ proposal }) => proposal.electors))]);
  return Promise.all(
    found.map(async ({ proposal, lastInState }) => {
      const details = inFull && proposal.details !== '' ? await reader.details(proposal.details) : undefined;
      const loaded = {
        proposal,
        orgs,
        lastInState,
        details,
        ...(inFull && {
          isTask: await isTask(reader, proposal),
          commentTexts: await commentTexts(reader, proposal),
          rejections: await loadProposals(reader, proposal.rejections ?? [], false),
        }),
      };
      if (!inFull || unusedCount(proposal) === proposal.changeCount) return { ...loaded, uses: [] };
      if (lastInState === null)
        return {
          ...loaded,
          uses: await usesOf(reader, proposal),
          secondSteps: await usableSecondSteps(reader, proposal, details),
        };
      return { ...loaded, uses: details === undefined ? [] : await archivedUses(reader, proposal, details) };
    }),
  );
}

async function isTask(reader: ChainReader, { release }: Proposal): Promise<boolean> {
  const key = release && taskKey(release.proposals[0] ?? 0);
  return key !== undefined && (await readDocument(reader, key)) !== undefined;
}

async function organisationsOf(
  reader: ChainReader,
  names: readonly string[],
): Promise<ReadonlyMap<string, Organisation>> {
  if (names.length === 0) return new Map();
  const { values } = await reader.state(names.map(orgKey));
  return new Map(
    names.flatMap((name) => {
      const org = documentOf(values, orgKey(name));
      return org === undefined ? [] : [[name, org] as const];
    }),
  );
}

async function usesOf(reader: ChainReader, proposal: Proposal): Promise<LoadedProposal['uses']> {
  const keys = Array.from({ length: proposal.changeCount }, (_, index) => changeUseKey(proposal.id, index));
  const { values } = await reader.state(keys);
  return keys.map((key) => documentOf(values, key));
}

/** Id of the newest proposal, and ids of the active ones. */
export async function proposalIds(
  reader: ChainReader,
): Promise<{ readonly last: number; readonly live: readonly number[] }> {
  const { values } = await reader.state([KEY.meta, LIVE_PROPOSALS_KEY]);
  return {
    last: lastProposal(values),
    live: documentOf(values, LIVE_PROPOSALS_KEY) ?? [],
  };
}

/**
 * The signed content of a ballot, computed from the proposal and from the digests of the body that is shown. Throws CLI_TERMS if the chain has
 * another hash: then the ballot would approve something else than the body shows.
 */
export function checkedTerms(chain: Hash, proposal: Proposal, details: ProposalDetails | undefined): Hash {
  const digests = details === undefined ? [] : digestsOf(details, nativeBackend.sha256);
  const hash = termsHashOf(nativeBackend.sha256, chain, proposal, digests);
  if (hash !== proposal.termsHash) throw new ChainError('CLI_TERMS', { proposal: proposal.id });
  return hash;
}

export const missingBody = ({ id, title }: Proposal): ChainError =>
  new ChainError('CLI_BODY', { proposal: id, object: title, reason: 'no node has the content of the proposal' });

export const asksForVotes = ({ state, hasObjectionPeriod }: Proposal): boolean =>
  state === 'OPEN' || (state === 'APPROVED' && hasObjectionPeriod === true);

/** True if this member may vote and has not. */
export function awaitsVoteOf(proposal: Proposal, who: { readonly org: string; readonly member: string }): boolean {
  const org = proposal.electors.find((elector) => elector === who.org);
  if (!asksForVotes(proposal) || org === undefined) return false;
  return (
    mayVote(proposal, { org, member: who.member }) &&
    !proposal.votes.some((vote) => vote.org === who.org && vote.member === who.member && vote.frozen !== true)
  );
}

/** `7` or `proposal/7`. Throws CLI_USAGE. */
export function proposalNumber(text: string): string {
  const number = /^(?:proposals?\/)?([1-9]\d{0,14})$/.exec(text)?.[1];
  if (number === undefined) throw usageError(`"${text}" is not a proposal: write proposal/7 or 7`);
  return number;
}
