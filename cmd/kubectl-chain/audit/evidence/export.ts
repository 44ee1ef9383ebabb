import { basename, join } from 'node:path';
import { entriesToExport } from '../../../../src/client/amendments.ts';
import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import { APPROVALS_FOLDER, approvalFileOf } from '../../../../src/client/approvals/approval-file.ts';
import { BUNDLE, proofsIn } from '../../../../src/client/bundle.ts';
import { LAYOUT, statedRules } from '../../../../src/client/bundle-rules.ts';
import type { Exported } from '../../../../src/client/evidence.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { fileKey } from '../../../../src/modules/notary/state-keys.ts';
import { identityIfAny } from '../../core/chain/identity.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { notarisedIn } from '../notary/notarised.ts';
import type { KeyOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { fetchBodyBytes, missingBody } from '../../../../src/review/records/bodies.ts';
import { parseReference, recordByIndex } from '../../core/records/record-reference.ts';
import { checkEmptyFolder, digestOf, writeFolder } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { exportPeriod, type PeriodOptions } from './export-period.ts';
import { tell } from '../../core/terminal/tell.ts';

/** With approvals, the bundle is in this directory, unchanged for verifiers that know nothing else. */
export const RECORD_FOLDER = 'record';

export interface ExportOptions extends KeyOptions, PeriodOptions {
  readonly approvals?: boolean;
  readonly out: string;
  readonly file?: string;
  /** False with --no-body. */
  readonly body?: boolean;
  readonly output?: string;
}

/** Writes all that somebody needs to verify one record offline, or to see that a file was never notarised. */
export async function exportBundle(
  terminal: Terminal,
  word: string | undefined,
  options: ExportOptions,
): Promise<void> {
  const { out, file } = options;
  const reference = parseReference((word ?? '').replace(/^records?\//, ''));
  const isPeriod = (options.since ?? options.until) !== undefined;
  if (
    [word !== undefined, file !== undefined, isPeriod].filter(Boolean).length !== 1 ||
    (word !== undefined && reference === null)
  )
    throw usageError('specify the INDEX of a record, or --file FILE, or a period with --since and --until');
  checkEmptyFolder(out);
  const hint = ({ chain }: Session, period = ''): void =>
    terminal.stderr(
      `verify it anywhere: kubectl chain verify --bundle ${out} --offline --genesis ${chain.genesisHash}${period}\n`,
    );
  if (isPeriod)
    return withSession(terminal, options, async (session) => hint(session, ` ${await exportPeriod(session, options)}`));
  const content = file === undefined ? undefined : await digestOf(file);
  await withSession(terminal, options, async (session) => {
    const { reader, chain } = session;
    const key = content === undefined ? undefined : fileKey(content.sha256);
    const index =
      content === undefined || key === undefined
        ? reference?.index
        : notarisedIn((await reader.state([key])).values, content.sha256)[0]?.record;
    const record = index === undefined ? undefined : await recordByIndex(session, index);
    const keys = record === undefined ? [key ?? ''] : await entriesToExport(reader, record);
    const name = record && approvalFileOf(record);
    const exporter = reader.approvals();
    // Before the bundle, whose checkpoint must contain this state.
    const draft = record && name !== undefined && options.approvals === true ? await exporter.draft(record) : undefined;
    const files = new Map(await reader.bundle(keys, record && (await placesOf(session, record))));
    const proven = proofsIn(files, chain.genesisHash);
    const votes = draft && (await exporter.file(draft, proven.log));
    const body = record === undefined || options.body === false ? undefined : await bodyOf(session, record, options);
    if (body !== undefined) files.set(BUNDLE.body, body);
    writeFolder(options.approvals === true ? join(out, RECORD_FOLDER) : out, files);
    if (votes !== undefined) writeFolder(join(out, APPROVALS_FOLDER), new Map([[basename(name ?? ''), votes]]));
    else if (name !== undefined)
      terminal.stderr('note: the bundle does not show the votes on this record; --approvals adds them\n');
    else if (options.approvals === true) terminal.stderr('note: there are no votes for this record\n');
    const subject = record === undefined ? `file/${content?.name ?? ''}` : `record/${record.index}`;
    const outcome = record === undefined ? `is not notarised; the proof is in ${out}` : `exported to ${out}`;
    await printOutcome(terminal, options, subject, outcome, {
      record: record?.index ?? null,
      genesis: chain.genesisHash,
      files: [...files.keys()],
      layout: LAYOUT,
      rules: statedRules(files),
    });
    hint(session);
  });
}

async function placesOf({ reader }: Session, { index, leaf }: VerifiedRecord): Promise<Exported> {
  const [block] = await reader.blocks([leaf.height]);
  return { index, blockLeaf: (block?.state.logSize ?? 0) - 1 };
}

/** The content of a change, if the user's key may read it. A note says why it is missing. */
async function bodyOf(
  session: Session,
  { transaction }: VerifiedRecord,
  options: ExportOptions,
): Promise<Uint8Array | undefined> {
  const { payload } = transaction;
  if (payload.kind !== 'mutation') return undefined;
  const { stderr } = session.terminal;
  const identity = await identityIfAny(session, options);
  if (identity === undefined) {
    stderr('note: the bundle does not include the content of the change, which only members may read; use --key\n');
    return undefined;
  }
  try {
    const body = await fetchBodyBytes(session, identity, payload.attestation);
    stderr(
      'note: the bundle includes the content of the change, which only members may read; --no-body leaves it out\n',
    );
    return body;
  } catch (error) {
    if (!isChainError(error)) throw error;
    const { code, why } = await missingBody(session, payload.attestation, error);
    tell(session.terminal, `note: the bundle does not include the content of the change: ${code}: ${why}`);
    return undefined;
  }
}
