/** What else is going on around a proposal or a draft: everything that its own diff cannot show. */
import { isChainError } from '../../errors/chain-error.ts';
import { say, words } from '../../text/sentence.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import type { Remark } from '../remark.ts';
import { grantingOf } from '../rights/load.ts';
import type { Sources } from '../sources.ts';
import { refusedControllers } from './controller-note.ts';
import { earlierObjections } from './earlier-objections.ts';
import { OtherProposals } from './other-proposals.ts';
import { outdatedRemarks } from './outdated.ts';
import { brakeRemarks } from './planned-brakes.ts';
import { lostRaceRemarks } from './race.ts';
import { rivalsOf } from './rivals.ts';
import { sideEffects } from './side-effects.ts';
import { focusOf, type Subject } from './subject.ts';
import { undoneChanges } from './undone.ts';

/** A proposal that has ended has only the objections before it, and the change that has overtaken it. */
export async function contextOf(
  sources: Sources,
  subject: Subject,
  others = new OtherProposals(sources.reader),
): Promise<readonly Remark[]> {
  const focus = focusOf(subject);
  const objections = tried('objections', 'earlier objections', earlierObjections(others, focus, sources.nowMs()));
  if (!focus.isLive) return (await Promise.all([lostRaceRemarks(sources.reader, focus.proposal), objections])).flat();
  const parts = await Promise.all([
    objections,
    tried('outdated', 'objects that have changed since', outdatedRemarks(sources.reader, subject)),
    tried('rivals', 'other proposals for the same things', rivalsOf(others, focus)),
    tried('writes', 'recent writes to these objects', sideEffects(sources, focus)),
    tried('undone', 'approved changes that this takes back', undoneChanges(sources, others, focus)),
    tried('brakes', 'planned brakes', plannedBrakes(sources, subject)),
    tried('controllers', 'controllers without an exemption', refusedControllers(sources, others, focus)),
  ]);
  return parts.flat();
}

/** One search that fails must neither hide the others nor prevent the vote. */
const tried = (kind: string, what: string, search: Promise<readonly Remark[]>): Promise<readonly Remark[]> =>
  search.catch((error: unknown) => {
    if (!isChainError(error)) throw error;
    const text = say`cannot check for ${words(what)}: ${error.message}`;
    return [{ kind: `${kind}-unchecked`, level: 'unchecked', text }];
  });

async function plannedBrakes({ reader }: Sources, { loaded, draft }: Subject): Promise<readonly Remark[]> {
  const granting = (loaded && grantingOf(loaded)) ?? draft;
  if (granting === undefined) return [];
  return evaluateOnState(reader, (docs) => brakeRemarks(docs, reader.requestTimeMs(), granting));
}
