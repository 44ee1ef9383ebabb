import { ownersOf } from '../../../../src/change/index.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { basisOfResult, reviewedAs } from '../../../../src/governance/basis.ts';
import type { Owner } from '../../../../src/modules/admission/types.ts';
import { reviewedRequests } from '../../../../src/modules/proposals/details.ts';
import type { ProposedChange } from '../../../../src/modules/proposals/types.ts';
import { emergencyUseOf, type EmergencyUse } from './emergency-use.ts';
import { otherCompanyNote } from './other-company-note.ts';
import { originOf, originText } from './origin.ts';
import { mapConcurrently } from '../../../../src/review/chain/concurrency.ts';
import { identityIfAny, type Identity } from '../../core/chain/identity.ts';
import { clusterNameOf, withReadSession, type Session } from '../../core/chain/session.ts';
import { reviewConfig } from '../../../../src/review/configuration/change-views.ts';
import { configText } from '../../../../src/review/configuration/review-text.ts';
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
import { upgradeNote } from '../../../../src/review/configuration/others/review-upgrade.ts';
import { loadReview } from '../../../../src/review/proposal/load-review.ts';
import { contextNote } from '../../../../src/review/context/context.ts';
import { isReview, printReview, type ReviewOptions } from '../../core/proposals/print-review.ts';
import { describeProposal, type ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';
import { authorLine } from '../../../../src/review/proposal/heading.ts';
import { proposalReview } from '../../../../src/review/proposal/proposal-review.ts';
import { proposalView } from '../../core/proposals/proposal-view.ts';
import { proposalNumber, terminalStates, type LoadedProposal } from '../../../../src/review/proposal/proposal.ts';
import { readUngoverned, ungovernedJson } from '../../../../src/review/objects/ungoverned.ts';
import { loadWithRights } from '../../../../src/review/rights/load.ts';
import { sourceText } from '../../../../src/review/proposal/source.ts';
import { diffLines } from '../../../../src/review/terminal/diff.ts';
import { checkedBases } from '../../../../src/review/bases/stated-base.ts';
import { proposalHighlights } from '../../../../src/review/risks/summary.ts';
import { diffOrReason, fetchBody, withoutCodeIfUngoverned } from '../../../../src/review/records/bodies.ts';
import { isWriteTo } from '../../../../src/review/records/latest-change.ts';
import { linesAt, parseReference, recordByIndex, type RecordReference } from '../../core/records/record-reference.ts';
import {
  amendmentText,
  describeRecords,
  recordView,
  referenceText,
  shownDecision,
  resourceCell,
  type RecordJson,
} from '../../../../src/review/records/record.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { printable } from '../../../../src/text/printable.ts';
import { paintDiff, type Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';
import { answer } from '../../core/terminal/tell.ts';
import { findingView } from '../findings/finding-view.ts';
import { changeReviewJson } from '../../../../src/review/terminal/configuration.ts';

export interface ShowOptions extends ListOptions, KeyOptions, ReviewOptions {
  /** Show every diff of a proposal, however many there are. */
  readonly full?: boolean;
}

const bodiesAtOnce = 8;

/** Shows a record or a proposal with all details, and with its diff if the user's key allows reading it. */
export async function show(terminal: Terminal, word: string, options: ShowOptions): Promise<void> {
  const isProposal = /^proposals?\//.test(word);
  if (options.output === 'markdown' && !isProposal)
    throw usageError('-o markdown needs a proposal, such as proposal/7');
  if (options.diff === false && options.output !== 'markdown') throw usageError('--no-diff needs -o markdown');
  const reference = parseReference(word.replace(/^records?\//, ''));
  if (/^findings?\//.test(word))
    return withReadSession(terminal, options, (session) => showFinding(session, findingNumber(word), options));
  if (isProposal)
    return withReadSession(terminal, options, (session) =>
      showProposal(session, Number(proposalNumber(word)), options),
    );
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
  const { diff: text = null, reason = '' } = diff ?? {};
  const shown = text === null ? '' : `Diff:\n${paintDiff(terminal, text)}`;
  await printPaged(terminal, options, 'stdout', recordText(described, emergency) + originText(origin) + shown);
  terminal.stderr(otherCompanyNote(lines));
  if (impersonation !== undefined) {
    const { id, state, detail } = impersonation;
    terminal.stderr(
      `warning: somebody else acted under the name of this user: finding/${id} (${state}): ${printable(detail)}\n`,
    );
  }
  if (reason !== '') terminal.stderr(`note: ${printable(withoutCodeIfUngoverned(reason))}\n`);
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
  const loaded = await loadWithRights(session.reader, id);
  if (loaded.proposal.kind === 'configuration') return showConfig(session, loaded, options);
  const described = describeProposal(loaded);
  const attested = loaded.details === undefined ? [] : reviewedRequests(loaded.details, nativeBackend.sha256);
  const identity = attested.length === 0 ? undefined : await identityIfAny(session, options);
  const read = await mapConcurrently(attested, bodiesAtOnce, (change) => diffOrReason(session, identity, change, id));
  const bodies = read.map(({ body }) => body);
  const bases = identity === undefined ? [] : await checkedBases(session, identity, loaded, bodies);
  const appliedBy = await otherAppliers(session, loaded, attested.slice(0, described.changes.length));
  if (!isReview(options)) {
    const diffs = read.map(({ diff, reason }, i) => ({
      diff: diff && [...diff, ...diffLines(bases[i]?.rows ?? [])],
      reason,
    }));
    const highlights = proposalHighlights(described, bodies, bases);
    const contentAt = (i: number) => ({
      summary: highlights[i] ?? null,
      diff: diffs[i]?.diff ?? null,
      diffUnavailable: diffs[i]?.reason ?? '',
    });
    const changes = described.changes.map((change, i) => ({
      ...change,
      ...(appliedBy[i]?.length && { appliedBy: appliedBy[i] }),
      ...contentAt(i),
    }));
    const ungoverned = await readUngoverned(session, identity, loaded.details);
    const followUps = described.followUps?.map((one, i) => ({ ...one, ...contentAt(changes.length + i) }));
    return printOne(terminal, options, proposalView, {
      ...described,
      changes,
      ...(followUps && { followUps }),
      ...(ungoverned && { ungoverned: ungovernedJson(ungoverned) }),
    } as ProposalJson);
  }
  const isFull = options.full === true;
  const contents = attested.map((change, i) => ({
    change,
    body: bodies[i],
    diff: read[i]?.rows ?? [],
    remark: appliedBy[i]?.length ? `applied by ${allOf(appliedBy[i])}` : '',
  }));
  const objects = await loadReview(sourcesOf(session, identity), { contents, bases, isFull }, loaded);
  await printReview(terminal, options, described, {
    diffs: objects.sections.map(({ lines }) => lines),
    text(on, shown) {
      const sections = objects.sections.map(({ title }, i) => ({ title, lines: shown[i] ?? [] }));
      return proposalReview(on, described, isFull, { ...objects, sections });
    },
    notes: [
      objects.note,
      await contextNote(sourcesOf(session, identity), { loaded, contents, bases }),
      loaded.details === undefined
        ? 'note: no node has the content of this proposal: it has expired, or the nodes never received it\n'
        : '',
    ].join(''),
  });
}

/** For each change, the users who applied it in place of the one it was proposed for. */
async function otherAppliers(
  { reader }: Session,
  { proposal }: LoadedProposal,
  changes: readonly ProposedChange[],
): Promise<readonly (readonly string[])[]> {
  if (proposal.reserved.length + proposal.executed + proposal.uncertain === 0) return [];
  const { records } = await reader.records({ proposal: String(proposal.id), limit: '500' });
  const admitted = records.flatMap(({ leaf, transaction: { payload } }) =>
    payload.kind === 'mutation' && reviewedAs(basisOfResult(leaf.result)) === 'change'
      ? [payload.attestation.attributes]
      : [],
  );
  return changes.map(({ attributes }) => {
    const own = admitted.filter(isWriteTo(attributes));
    return [...new Set(own.map(({ user }) => user))].filter((user) => user !== attributes.user);
  });
}

async function showConfig(session: Session, loaded: LoadedProposal, options: ShowOptions): Promise<void> {
  const { terminal } = session;
  const { proposal } = loaded;
  const described = describeProposal(loaded);
  // Anybody may read the configuration. A key only adds the contents of records.
  const identity = (): Promise<Identity | undefined> =>
    identityIfAny(session, options).catch((error: unknown) => {
      if (!isChainError(error)) throw error;
      terminal.stderr(`note: the contents of records are not shown: ${printable(error.message)}\n`);
      return undefined;
    });
  const review = await reviewConfig(sourcesOf(session, identity), proposal.config, proposal);
  if (!isReview(options))
    return printOne(terminal, options, proposalView, {
      ...described,
      review: review.map(changeReviewJson),
    } as ProposalJson);
  const isFull = options.full === true;
  const configOn = (on: Terminal) => configText(on, review, isFull, proposal);
  await printReview(terminal, options, described, {
    diffs: [],
    text: (on) => proposalReview(on, described, isFull) + (options.diff === false ? '' : configOn(on).text),
    notes:
      configOn(terminal).note + (terminalStates.has(proposal.state) ? '' : await upgradeNote(session, proposal.config)),
  });
}

function recordText(record: RecordJson, emergency: EmergencyUse | null): string {
  const { grant, witnesses, proof, persistedBy, notPersistedBy } = record;
  const fields: readonly (readonly [string, string])[] = [
    ['Index', referenceText(record)],
    ['Height', String(record.height)],
    ['Time', record.time],
    ['Received', record.received],
    ['Type', record.type],
    ['Cluster', record.cluster],
    ['Actor', authorLine(record.actor, record.org)],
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
    .map(([name, value]) => `${`${name}:`.padEnd(18)}${printable(value)}\n`)
    .join('');
}
