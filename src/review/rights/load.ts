import type { ChainReader } from '../../client/reader.ts';
import { APP_VERSION_OLDEST_SERVED } from '../../types/rules.ts';
import { appVersionInForce } from '../chain/app-version.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import { loadProposal, type LoadedProposal } from '../proposal/proposal.ts';
import { heldRights, type Granting } from './held.ts';
import { describeRights, type Rights } from './rows.ts';
import { brakeWarnings } from '../context/planned-brakes.ts';

/** By the proven state. Empty on a chain that must first be upgraded, because its approvals admit other things than these rows would say. */
export async function loadRights(reader: ChainReader, proposals: readonly Granting[]): Promise<readonly Rights[]> {
  if (proposals.length === 0) return [];
  const appVersion = await appVersionInForce(reader);
  if (appVersion < APP_VERSION_OLDEST_SERVED) return [];
  const policies = await policiesInForce({ reader });
  return evaluateOnState(reader, (docs) => {
    const now = { docs, timeMs: reader.requestTimeMs(), appVersion };
    return proposals.map((one) => {
      const warnings = brakeWarnings(docs, now.timeMs, one);
      return {
        ...describeRights(one, heldRights(now, policies, one)),
        ...(warnings.length > 0 && { brakeWarnings: warnings }),
      };
    });
  });
}

/** Undefined without its details. */
export const grantingOf = ({ proposal, details, uses }: LoadedProposal): Granting | undefined =>
  details && { ...proposal, details, uses };

/** Call this before a proposal is shown with what its approval admits. */
export async function withRights(
  reader: ChainReader,
  loaded: readonly LoadedProposal[],
): Promise<readonly LoadedProposal[]> {
  const granting = loaded.flatMap((one) => grantingOf(one) ?? []);
  const rights = await loadRights(reader, granting);
  return loaded.map((one) => {
    const admits = rights[granting.findIndex(({ id }) => id === one.proposal.id)];
    return admits === undefined ? one : { ...one, admits };
  });
}

export const loadWithRights = async (reader: ChainReader, id: number): Promise<LoadedProposal> =>
  (await withRights(reader, [await loadProposal(reader, id)]))[0] as LoadedProposal;
