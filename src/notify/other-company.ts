import { chat } from '../text/markdown.ts';
import { say, words } from '../text/sentence.ts';
import { otherRollbackText } from '../modules/admission/other-company-text.ts';
import { OTHER_ROLLBACKS_KEY, ROLLBACK_LASTS_MS, tookEffect } from '../modules/admission/other-company.ts';
import { SETTLED_MS } from '../modules/admission/results/entries.ts';
import { stateDocument } from '../replica/state-document.ts';
import { notice, type LocalDetails, type Notice, type NoticeReader } from './notice.ts';
import { audienceOf } from './proposal-notices.ts';

/** The message waits for a pause between the requests, so that it names the objects of a whole release. */
const PAUSE_MS = 3_000;
const WAIT_MAX_MS = 30_000;

/** A rollback by a user who is not of the proposer's company. Undefined for other keys, and if it has left the state. */
export function noticeOfRollback(
  reader: NoticeReader,
  key: string,
  nowMs: number,
  detailsOf: LocalDetails,
): Notice | undefined {
  if (!key.startsWith('rollback/')) return undefined;
  const listed = stateDocument(reader, OTHER_ROLLBACKS_KEY)?.listed.find(({ id }) => key === `rollback/${id}`);
  if (listed === undefined) return undefined;
  const { proposal, cluster, user, org, proposerOrg, right, requests, firstMs, lastMs } = listed;
  const objects = [...new Set(requests.map(({ object }) => object))];
  const data = { proposal, cluster, user: right === 'unchecked' ? '' : user, org, proposerOrg, right, objects };
  const text = words(otherRollbackText({ ...listed, objects }, chat));
  const audience = audienceOf(reader, reader.proposal(proposal), detailsOf);
  if (!tookEffect(listed))
    return { ...notice('unstored', say`nothing was stored when ${text}`, 'audit -A', data), ...audience, isLast: true };
  const used = { ...notice('used', text, 'status', data), ...audience };
  if (nowMs < Math.min(lastMs + PAUSE_MS, firstMs + WAIT_MAX_MS)) return { ...used, eventType: undefined };
  return { ...used, isLast: nowMs > firstMs + ROLLBACK_LASTS_MS + SETTLED_MS };
}
