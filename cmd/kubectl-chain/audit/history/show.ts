import { ownersOf } from '../../../../src/change/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import type { Owner } from '../../../../src/modules/admission/types.ts';
import { emergencyUseOf, type EmergencyUse } from './emergency-use.ts';
import { otherCompanyNote } from './other-company-note.ts';
import { originOf, originText } from './origin.ts';
import { identityIfAny, type Identity } from '../../core/chain/identity.ts';
import { reviewKeys } from '../../core/chain/read-plan.ts';
import { clusterNameOf, withReadSession, type Session } from '../../core/chain/session.ts';
import {
  describeFinding,
  findingById,
  findingNumber,
  findingLines,
  impersonationOf,
} from '../../../../src/review/ratification/findings.ts';
import type { KeyOptions, ListOptions } from '../../core/output/options.ts';
import { printPaged } from '../../core/output/pager.ts';
import { isTable, printList, printOne } from '../../core/output/print.ts';
import { isDocument, isReview, printReview, type ReviewOptions } from '../../core/proposals/print-review.ts';
import { authorLine } from '../../../../src/review/proposal/heading.ts';
import { proposalView } from '../../core/proposals/proposal-view.ts';
import { proposalNumber } from '../../../../src/review/proposal/proposal.ts';
import { sourceText } from '../../../../src/review/proposal/source.ts';
import { diffOrReason, fetchBody } from '../../../../src/review/records/bodies.ts';
import { linesAt, parseReference, recordByIndex, type RecordReference } from '../../core/records/record-reference.ts';
import {
  amendmentText,
  describeRecords,
  referenceText,
  shownDecision,
  resourceCell,
  type RecordJson,
} from '../../../../src/review/records/record.ts';
import { recordView } from '../../core/records/record-view.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { paintDiff, type Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';
import { findingView } from '../findings/finding-view.ts';
import { answer, tell, warn } from '../../core/terminal/tell.ts';
import { buildReview, loadForReview, readProposal } from '../../../../src/review/build-review.ts';
import { shownJson } from '../../../../src/review/proposal/shown-json.ts';
import { fieldLine } from '../../../../src/review/terminal/heading.ts';
import { say } from '../../../../src/text/sentence.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';

export interface ShowOptions extends ListOptions, KeyOptions, ReviewOptions {
  /** Show every diff of a proposal, however many there are. */
  readonly full?: boolean;
}

/** Shows a record or a proposal with all details, and with its diff if the user's key allows reading it. */
export async function show(terminal: Terminal, word: string, options: ShowOptions): Promise<void> {
  const isProposal = /^proposals?\//.test(word);
  if (isDocument(options) && !isProposal) throw usageError(`-o ${options.output} needs a proposal, such as proposal/7`);
  if (options.diff === false && options.output !== 'markdown') throw usageError('--no-diff needs -o markdown');
  const reference = parseReference(word.replace(/^records?\//, ''));
  if (/^findings?\//.test(word))
    return withReadSession(terminal, options, (session) => showFinding(session, findingNumber(word), options));
  if (isProposal) {
    const id = Number(proposalNumber(word));
    return withReadSession(terminal, options, (session) => showProposal(session, id, options), reviewKeys([id]));
  }
  if (reference === null) throw usageError(`"${word}": must be the INDEX of a record, proposal/ID or finding/ID`);
  return withReadSession(terminal, options, (session) => showRecord(session, reference, options));
}

async function showFinding(session: Session, id: number, options: ShowOptions): Promise<void> {
  const name = await clusterNameOf(session);
  const described = describeFinding(await findingById(session.reader, name, id));
  if (!isTable(options)) return printOne(session.terminal, options, findingView, described);
  answer(session.terminal, ...findingLines(described));
}

async function showRecord(session: Session, reference: RecordReference, options: ShowOptions): Promise<void> {
  const { terminal } = session;
  const record = await recordByIndex(session, reference.index);
  const lines = linesAt(await describeRecords(session.reader, [record]), reference);
  const [described] = lines;
  if (described === undefined) return;
  if (lines.length > 1) {
    await printList(terminal, options, recordView, lines);
    terminal.stderr(`note: to show one entry in full: kubectl chain show ${referenceText(described)}\n`);
    return;
  }
  const impersonation = await impersonationOf(session.reader, described);
  const emergency = await emergencyUseOf(session, record);
  const { payload } = record.transaction;
  const identity = await identityIfAny(session, options);
  const origin = await originOf(session.reader, described, ({ index }) => ownersInBody(session, identity, index));
  const diff =
    payload.kind === 'mutation'
      ? await diffOrReason(session, identity, payload.attestation, described.proposal, record.leaf.height)
      : null;
  if (!isTable(options))
    return printOne(terminal, options, recordView, {
      ...described,
      payload,
      origin,
      ...(emergency && { emergency }),
      diff: diff?.diff ?? null,
      diffUnavailable: diff?.reason ?? '',
      impersonation: impersonation ?? null,
    } as RecordJson);
  const text = diff?.diff ?? null;
  const shown = text === null ? '' : `Diff:\n${paintDiff(terminal, text)}`;
  const orgs = (await organisations(session)).map(({ name }) => name);
  await printPaged(terminal, options, 'stdout', recordText(described, emergency, orgs) + originText(origin) + shown);
  terminal.stderr(otherCompanyNote(lines));
  if (impersonation !== undefined) {
    const { id, state, detail } = impersonation;
    warn(terminal, `somebody else acted under the name of this user: finding/${id} (${state}): ${detail}`);
  }
  if (diff?.missing) tell(terminal, say`note: ${diff.missing.text}`);
}

/** For a decided change, if its content may be read. Errors are ignored, because this only adds to the diff. */
async function ownersInBody(
  session: Session,
  identity: Identity | undefined,
  index: number,
): Promise<readonly Owner[]> {
  const { payload } = (await recordByIndex(session, index)).transaction;
  if (identity === undefined || payload.kind !== 'mutation') return [];
  const body = await fetchBody(session, identity, payload.attestation).catch(orUndefined);
  return body === undefined ? [] : ownersOf({ object: body.whole.new, oldObject: body.whole.old });
}

async function showProposal(session: Session, id: number, options: ShowOptions): Promise<void> {
  const { terminal } = session;
  const loaded = await loadForReview(session.reader, id);
  const sources = sourcesOf(session, () =>
    identityIfAny(session, options).catch((error: unknown) => {
      // Anybody may read the configuration. A key only adds the contents of records.
      if (!isChainError(error) || loaded.proposal.kind === 'change') throw error;
      tell(terminal, `note: the contents of records are not shown: ${error.message}`);
      return undefined;
    }),
  );
  const read = await readProposal(sources, loaded);
  const review = await buildReview(sources, read, { isFull: options.full });
  if (isReview(options)) return printReview(terminal, options, review);
  return printOne(terminal, options, proposalView, shownJson(read, review));
}

function recordText(record: RecordJson, emergency: EmergencyUse | null, orgs: readonly string[]): string {
  const { grant, witnesses, proof, persistedBy, notPersistedBy } = record;
  const fields: readonly (readonly [string, string])[] = [
    ['Index', referenceText(record)],
    ['Height', String(record.height)],
    ['Time', record.time],
    ['Received', record.received],
    ['Type', record.type],
    ['Cluster', record.cluster],
    ['Actor', authorLine(record.actor, record.org, orgs)],
    ['Operation', record.operation],
    ['Object', [resourceCell(record), record.namespace, record.name].filter((part) => part !== '').join(' ')],
    ['UID', record.uid],
    ['Decision', record.undecided === undefined ? `${record.decision} ${record.code}` : shownDecision(record)],
    ['Proposal', record.proposal === null ? '' : `proposal/${record.proposal}`],
    ['Grant', grant === undefined ? '' : `${grant.name} of proposal/${grant.proposal}`],
    ['Source', sourceText(record.source)],
    ['Incident', emergency?.incident ?? ''],
    ['Ratification', emergency?.ratification ?? ''],
    ['Reason', record.reason],
    ['Amendment', amendmentText(record)],
    ['Digest', record.digest],
    ['Changed paths', record.paths.join(' ')],
    ['Witnesses', witnesses.map(({ org, index }) => `${org} (${index})`).join(', ')],
    ['Persisted by', persistedBy.join(', ')],
    ['Not persisted by', notPersistedBy.join(', ')],
    ['Transaction', record.transaction],
    [
      'Proof',
      `${proof.path.length} hashes in the tree of ${proof.logSize} leaves, root ${proof.logRoot}, certified at height ${proof.height}`,
    ],
  ];
  return fields
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${fieldLine(name, value)}\n`)
    .join('');
}
