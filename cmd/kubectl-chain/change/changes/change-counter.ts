import { ChainError } from '../../../../src/errors/chain-error.ts';
import { CHANGES_MAX } from '../../../../src/schema/limits.ts';
import { identityIfAny, identityOf, type Identity } from '../../core/chain/identity.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { requestKey } from '../../core/prediction/helm-aftermath.ts';
import type { ChangeCounter } from '../../core/prediction/predict-request.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { predictAdmissions } from './existing-proposal.ts';
import { classifyChanges } from './governed-changes.ts';

const proposers = new WeakMap<Session['reader'], Promise<Identity | undefined>>();

/** A command asks for the passphrase only once. Undefined for a dry run without a key. */
export function proposerOf(session: Session, options: SigningOptions): Promise<Identity | undefined> {
  const found =
    proposers.get(session.reader) ?? (options.dryRun === true ? identityIfAny : identityOf)(session, options);
  proposers.set(session.reader, found);
  return found;
}

export const tooManyChanges = (count: string): ChainError =>
  usageError(
    `too many changes for one proposal: ${count}, the limit is ${CHANGES_MAX}; split them into several proposals`,
  );

/**
 * Counts the changes that a new proposal must contain, as a lower bound. Only a member's node can tell whether one is already proposed or approved, so
 * it is asked as soon as too many need votes.
 */
export function changeCounter(session: Session, options: SigningOptions): ChangeCounter {
  // The notes about each change are printed later, for the whole source.
  const quiet: Session = { ...session, terminal: { ...session.terminal, stderr: () => undefined } };
  const seen = new Set<string>();
  const candidates: PredictedRequest[] = [];
  let certain = 0;
  const room = (): number => CHANGES_MAX - certain - candidates.length;

  const add = async (requests: readonly PredictedRequest[]): Promise<void> => {
    const unseen = requests.filter((one) => !seen.has(requestKey(one)) && seen.add(requestKey(one)));
    const record = await clusterOf(session);
    for (const { request } of (await classifyChanges(quiet, undefined, record, unseen)).governed)
      candidates.push(request);
    const identity = room() < 0 ? await proposerOf(session, options) : undefined;
    if (identity === undefined) return;
    const { governed: found } = await classifyChanges(quiet, identity, record, candidates.splice(0));
    const admissions = await predictAdmissions(session, identity, found);
    certain += admissions.filter(({ existing, admitted }) => existing === undefined && admitted === undefined).length;
    if (certain > CHANGES_MAX) throw tooManyChanges(`at least ${certain}`);
  };
  return { room, add };
}
