import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { hidesSomething, type WholeChange } from '../../../../src/change/index.ts';
import { APPROVALS_FOLDER } from '../../../../src/client/approvals/approval-file.ts';
import { PERIOD, periodIn } from '../../../../src/client/approvals/period.ts';
import {
  BUNDLE,
  verifyBundle,
  wrong,
  type BundleFiles,
  type Proven,
  type ProvenRecord,
} from '../../../../src/client/bundle.ts';
import { checkRulesKnown } from '../../../../src/client/bundle-rules.ts';
import { configTitle } from '../../../../src/client/config-title.ts';
import { genesisIn } from '../../../../src/client/invitation.ts';
import { pageIn } from '../../../../src/client/approvals/passkey-ballot.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { counted } from '../../../../src/codec/english.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { onlyDocumentIn } from '../../../../src/files/documents.ts';
import { basisOfResult, grantText } from '../../../../src/governance/basis.ts';
import { actorOf } from '../../../../src/ledger/audit-index.ts';
import { openGenesis, subjectNameOf } from '../../../../src/ledger/index.ts';
import { tombstoneKey } from '../../../../src/execution/state-keys.ts';
import { objectKey } from '../../../../src/modules/admission/state-keys.ts';
import type { MutationPayload } from '../../../../src/modules/admission/types.ts';
import { amendmentKey } from '../../../../src/modules/amendments/state-keys.ts';
import { NO_REMARKS } from '../../../../src/modules/metering/remarks.ts';
import { remarksKey } from '../../../../src/modules/metering/state-keys.ts';
import type { Statement } from '../../../../src/modules/metering/types.ts';
import { fileKey } from '../../../../src/modules/notary/state-keys.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { Payload } from '../../../../src/types/transaction.ts';
import { durationOption, type Session } from '../../core/chain/session.ts';
import { documentOf } from '../../../../src/review/chain/state-documents.ts';
import { approvalText } from './approval-text.ts';
import { currentAmendment, ifReachable, retractedIn } from './since-export.ts';
import { RECORD_FOLDER } from './export.ts';
import { UNFINISHED_FOLDER, type PeriodOptions } from './export-period.ts';
import { reviewOf, withAccountAsRecorded, comparedForm } from './as-recorded.ts';
import { Approvals } from './verify-approvals.ts';
import { verifyPeriod } from './verify-period.ts';
import { withAmendment, type Verdict, type Verification } from './verification.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { equalIgnoringRedacted, objectWithoutKey } from '../../core/prediction/canonical.ts';
import { digestOf, filesIn, filesNamed, readText } from '../../core/terminal/files.ts';
import { contentError, homeFolder, readHomeConfig, type PinnedChain } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export interface BundleOptions extends GlobalOptions, PeriodOptions {
  readonly lines?: boolean;
  readonly rows?: boolean;
  readonly output?: string;
  readonly genesis?: readonly string[];
  readonly file?: string;
  readonly offline?: boolean;
}

export const isPeriod = (folder: string): boolean =>
  Object.values(PERIOD).some((name) => existsSync(join(folder, name)));

/** Verifies a bundle of `kubectl chain export`. With --offline, it uses nothing but the files and the trusted genesis. */
export async function verifyBundleIn(
  terminal: Terminal,
  folder: string,
  options: BundleOptions,
): Promise<Verification> {
  const pinned = readHomeConfig(homeFolder(terminal.env)).chains;
  const maxAgeMs = durationOption('--max-age', options.maxAge, Number.POSITIVE_INFINITY);
  const askNodes = async <T>(hash: Hash, ask: (session: Session) => Promise<T>): Promise<T | undefined> => {
    const chain = pinned.find(({ genesisHash }) => genesisHash === hash);
    return options.offline === true || chain === undefined
      ? undefined
      : ifReachable(terminal, { ...options, chain: chain.name }, ask);
  };
  const hasApprovals = !isPeriod(folder) && existsSync(join(folder, RECORD_FOLDER, BUNDLE.genesis));
  const bundle = hasApprovals ? join(folder, RECORD_FOLDER) : folder;
  // First, because later rules may bring files and directories that would count as tampering.
  const proofs = filesNamed(bundle, (name) => name === BUNDLE.genesis || name.endsWith('.tlog-proof'));
  checkRulesKnown(proofs, () => trustedHash(proofs, pinned, options));
  if (isPeriod(folder)) {
    if (options.file !== undefined) throw usageError('--file cannot be used with the export of a period');
    if (!existsSync(join(folder, PERIOD.log))) throw wrong(PERIOD.log, 'it is missing');
    if (existsSync(join(folder, UNFINISHED_FOLDER)))
      throw new ChainError('CLI_FILE', {
        file: folder,
        reason: 'the export was interrupted, so export the bundle again',
      });
    const ends = filesIn(folder, [PERIOD.log, PERIOD.account, APPROVALS_FOLDER]);
    const period = periodIn(ends, trustedHash(ends, pinned, options));
    const found = await verifyPeriod(terminal, folder, period, options);
    const isStale = found.outcome === 'MATCH' && terminal.nowMs() - period.untilMs > maxAgeMs;
    const retracted = (await askNodes(period.genesis.hash, (session) => retractedIn(session, period))) ?? [];
    const news =
      retracted.length === 0
        ? ''
        : `; according to the nodes, these have since been retracted: record ${retracted.join(', ')}`;
    return { ...found, outcome: isStale ? 'STALE' : found.outcome, reason: found.reason + news };
  }
  const [foreign] = hasApprovals ? filesIn(folder, [RECORD_FOLDER, APPROVALS_FOLDER]).keys() : [];
  if (foreign !== undefined) throw wrong(foreign, 'no proof covers this file, so remove it from the bundle');
  const files = filesIn(bundle);
  const proven = verifyBundle(files, trustedHash(files, pinned, options));
  const { record, atMs } = proven;
  const approvals = hasApprovals ? new Approvals(folder, proven) : undefined;
  const approval = record && approvals?.of(record, record);
  await approvals?.checkAllUsed();
  const isOld = terminal.nowMs() - atMs > maxAgeMs;
  const content =
    proven.settlement !== undefined
      ? settled(proven, proven.settlement, options)
      : record === undefined
        ? await verifyAbsence(proven, options)
        : await verifyPresence(proven, record, options);
  const isUnproven = approval?.status === 'UNPROVEN' && !['DRIFT', 'NOT_LOGGED'].includes(content.outcome);
  const verdict: Verdict =
    approval === undefined
      ? content
      : { outcome: isUnproven ? 'UNPROVEN' : content.outcome, reason: `${content.reason}; ${approvalText(approval)}` };
  const current = record && (await askNodes(proven.genesis.hash, (session) => currentAmendment(session, record, atMs)));
  const amendment = record && documentOf(current ?? proven.values, amendmentKey(record.index));
  // A sender can leave an amendment out, or send a bundle from before it.
  const unchecked = record !== undefined && current === undefined ? '; later amendments were not checked' : '';
  const stale: Verdict = {
    outcome: 'STALE',
    reason: `the bundle is older than --max-age: it shows the log as of ${timeOf(atMs)}`,
  };
  const found: Verification = {
    subject: record === undefined ? folder : `record/${record.index}`,
    record: record?.index ?? null,
    ...(isOld && ['MATCH', 'NOT_LOGGED'].includes(verdict.outcome)
      ? stale
      : { ...verdict, reason: verdict.reason + unchecked }),
    ...(hasApprovals && { approval: approval ?? null }),
    proven: {
      chain: proven.genesis.hash,
      asOf: timeOf(atMs),
      time: record === undefined ? null : timeOf(record.timeMs),
      actor: record === undefined ? null : actorOf(record.transaction.payload),
      decision: record?.leaf.result.decision ?? null,
    },
  };
  return withAmendment(found, amendment);
}

/** The hash that --genesis names, as 64 digits or as a file, or that of a trusted chain. Throws CLI_BUNDLE_TRUST, CLIENT_BUNDLE, CLI_USAGE. */
function trustedHash(files: BundleFiles, pinned: readonly PinnedChain[], options: BundleOptions): Hash {
  const [given, ...more] = options.genesis ?? [];
  if (more.length > 0) throw usageError('--genesis: a bundle belongs to one chain, so give one genesis');
  if (given !== undefined)
    return /^[0-9a-f]{64}$/i.test(given)
      ? (given.toLowerCase() as Hash)
      : hashOfGenesis(given, new TextEncoder().encode(genesisIn(readText(given))));
  const bytes = files.get(BUNDLE.genesis);
  if (bytes === undefined) throw wrong(BUNDLE.genesis, 'it is missing');
  const chains = pinned.filter(({ name }) => options.chain === undefined || options.chain === name);
  const [first] = chains;
  if (first === undefined) throw new ChainError('CLI_BUNDLE_TRUST', { found: hashOfGenesis(BUNDLE.genesis, bytes) });
  return chains.find(({ genesisHash }) => isGenesisOf(bytes, genesisHash))?.genesisHash ?? first.genesisHash;
}

const isGenesisOf = (bytes: Uint8Array, hash: Hash): boolean => {
  try {
    return openGenesis(bytes, nativeBackend.sha256).hash === hash;
  } catch {
    return false;
  }
};

function hashOfGenesis(file: string, bytes: Uint8Array): Hash {
  try {
    return openGenesis(bytes, nativeBackend.sha256).hash;
  } catch (cause) {
    throw new ChainError(
      'CLI_FILE',
      { file, reason: `it is not a genesis file: ${(cause as Error).message}` },
      { cause },
    );
  }
}

async function verifyAbsence({ values, atMs }: Proven, { file }: BundleOptions): Promise<Verdict> {
  const isOther = file !== undefined && !values.has(fileKey((await digestOf(file)).sha256));
  if (isOther)
    return { outcome: 'DRIFT', reason: 'the bundle is for a different file: the SHA-256 hashes do not match' };
  const content = [...values.keys()].join(', ');
  return { outcome: 'NOT_LOGGED', reason: `nobody had notarised ${content} up to ${timeOf(atMs)}` };
}

async function verifyPresence(proven: Proven, record: ProvenRecord, { file }: BundleOptions): Promise<Verdict> {
  const { transaction, timeMs } = record;
  const { payload } = transaction;
  if (payload.kind === 'mutation') return verifyMutation(proven, record, payload, file);
  const by = `${actorOf(payload)} on ${timeOf(timeMs)}`;
  if (payload.kind !== 'notarisation') {
    if (file !== undefined)
      throw usageError(`--file: this record is a ${payload.kind}, which does not refer to a file`);
    const origin = pageIn(transaction);
    const passkey = origin === undefined ? '' : `, with a passkey at ${origin}`;
    const reason = `${actText(payload)} by ${by}${passkey}: ${decisionText(record)}`;
    return { outcome: 'MATCH', reason, ...(origin !== undefined && { passkey: true, origin }) };
  }
  const { name, sha256 } = payload.file;
  if (file !== undefined && (await digestOf(file)).sha256 !== sha256)
    return { outcome: 'DRIFT', reason: `the file differs from ${name}, which was notarised by ${by}` };
  if (record.leaf.result.decision !== 'DONE')
    return {
      outcome: 'NOT_LOGGED',
      reason: `the notarisation of ${name} by ${by} had no effect: ${decisionText(record)}`,
    };
  return { outcome: 'MATCH', reason: `${name} with the SHA-256 ${sha256} was notarised by ${by}` };
}

function verifyMutation(
  { values, body }: Proven,
  record: ProvenRecord,
  { attestation }: MutationPayload,
  file: string | undefined,
): Verdict {
  const { attributes, bodyHash } = attestation;
  const { decision } = record.leaf.result;
  const key = objectKey(nativeBackend.sha256, attributes);
  const newest = documentOf(values, key)?.leaf ?? record.index;
  const later = newest > record.index ? `; record ${newest} is a newer record of the same object` : '';
  const what = `${attributes.operation} ${subjectNameOf(attributes)} by ${attributes.user} on ${timeOf(record.timeMs)}: ${decisionText(record)}${later}`;
  const isErased = values.get(tombstoneKey(bodyHash)) !== undefined;
  const erased = 'the record is proven; the committee voted to erase its content';
  if (body === undefined) {
    return isErased
      ? { outcome: 'BODY_ERASED', reason: `${erased}: ${what}` }
      : {
          outcome: 'BODY_UNAVAILABLE',
          reason: `the record is proven, but the bundle does not include its content: ${what}`,
        };
  }
  const compared = (): Verdict => {
    if (file === undefined) return { outcome: 'MATCH', reason: what };
    if (decision !== 'ADMITTED')
      return { outcome: 'NOT_LOGGED', reason: `the record does not show that this change was admitted: ${what}` };
    if (!isAsRecorded(file, attestation, body.whole))
      return { outcome: 'DRIFT', reason: `the object differs from the record: ${what}` };
    const hidden = hidesSomething(body.whole.new) ? ', except that hidden values were not compared' : '';
    return { outcome: 'MATCH', reason: `the object is as recorded${hidden}: ${what}` };
  };
  const { outcome, reason } = compared();
  if (!isErased) return { outcome, reason };
  return {
    outcome: outcome === 'MATCH' ? 'BODY_ERASED' : outcome,
    reason: `${erased}, but ${BUNDLE.body} is a true copy of that content: ${reason}`,
  };
}

/** Compares a manifest, such as the output of `kubectl get -o yaml`. Values that the record hides are not compared. */
function isAsRecorded(file: string, { attributes }: MutationPayload['attestation'], recorded: WholeChange): boolean {
  const object = onlyDocumentIn(file, readText(file), contentError)?.value as JsonObject | undefined;
  if (object === undefined || typeof object['kind'] !== 'string')
    throw new ChainError('CLI_FILE', { file, reason: 'it contains no object' });
  const { cluster, group, version, resource, namespace } = attributes;
  const served = { group, version, resource, kind: object['kind'], isNamespaced: namespace !== '' };
  const canonical = objectWithoutKey(cluster, reviewOf(object, attributes, served, recorded), recorded.new);
  return equalIgnoringRedacted(
    comparedForm(withAccountAsRecorded(canonical, object, recorded.new)),
    comparedForm(recorded.new),
  );
}

function settled({ values, atMs }: Proven, statement: Statement, { file }: BundleOptions): Verdict {
  if (file !== undefined) throw usageError('--file cannot be used with the export of a billing statement');
  const { cluster, period, transfers, tariff } = statement;
  const { disputes, corrections } = documentOf(values, remarksKey(cluster, period)) ?? NO_REMARKS;
  const payments = transfers.map(({ from, to, amount }) => `${from} pays ${to} ${amount} ${tariff.currency}`);
  const remarks = `${counted(disputes.length, 'dispute')} and ${counted(corrections.length, 'correction')} up to ${timeOf(atMs)}`;
  return {
    outcome: 'MATCH',
    reason: `statement ${period} of cluster ${cluster} adds up: ${payments.join(', ') || 'nobody pays'}; ${remarks}`,
  };
}

function actText(payload: Payload): string {
  if (payload.kind === 'ballot') return `ballot to ${payload.choice} proposal/${payload.proposal}`;
  if (payload.kind === 'breakglass' && payload.open !== null)
    return `break-glass for incident ${JSON.stringify(payload.open.incident)}`;
  if (payload.kind === 'proposal')
    return `proposal of ${[payload.title, ...payload.config.map((one) => configTitle(one))].filter(Boolean).join(', ')}`;
  return 'proposal' in payload ? `${payload.kind} on proposal/${payload.proposal}` : payload.kind;
}

/** The decision, with its reason if there is one: a change without votes was admitted too. */
function decisionText({ leaf }: ProvenRecord): string {
  const { decision, code } = leaf.result;
  const basis = basisOfResult(leaf.result);
  const coded = code === 'OK' ? decision : `${decision} (${code})`;
  const granted = 'grant' in basis ? ` by the ${grantText(basis.grant)}` : '';
  switch (basis.kind) {
    case 'access':
      return `${decision} under the access of proposal/${basis.proposal}`;
    case 'baseline':
      return `${decision}${granted || ' without votes'}, because it leads to the adopted baseline`;
    case 'approval':
    case 'repetition':
    case 'restoration':
    case 'reversal':
    case 'hook':
    case 'session':
    case 'helm-storage':
      return coded + granted;
    case 'none':
    case 'free':
    case 'break-glass':
    case 'ticket':
      return coded;
  }
}
