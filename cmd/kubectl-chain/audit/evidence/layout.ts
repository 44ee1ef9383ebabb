import type { ApprovalFile, Subject } from '../../../../src/client/approvals/approval-file.ts';
import { handoverFile, type BundleFiles, type Proven } from '../../../../src/client/bundle.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { decodeLeaf, parseTlogProof } from '../../../../src/ledger/index.ts';
import { amendmentKey } from '../../../../src/modules/amendments/state-keys.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { version } from '../../../../src/version.ts';
import { usageError } from '../../core/terminal/usage-error.ts';

/** The layout with which each part of the format began. docs/reference/evidence.md says when a change needs a new one. */
export const SINCE_LAYOUT = {
  records: 1,
  approvals: 2,
  periods: 2,
  validatorChanges: 2,
  account: 3,
  amendments: 3,
  sshSignatures: 3,
  access: 3,
  namedApprovers: 3,
} as const;

const LAYOUT_NEWEST = Math.max(...Object.values(SINCE_LAYOUT));

/** Verifiers that know these rules call a period of theirs INCOMPLETE without an account. */
export const ACCOUNT_SINCE_VERSION = 8;

/** The newest layout and rules that each released plugin reads. */
const PLUGINS = [
  { name: '0.2.0 (94f669a)', layout: 1, rules: 6 },
  { name: '0.2.0 (2611a59)', layout: 2, rules: 7 },
  { name: '0.3.0', layout: 3, rules: 8 },
  { name: '0.4.0', layout: 3, rules: 9 },
  { name: '0.5.0', layout: 3, rules: 10 },
  { name: '0.6.0', layout: 3, rules: 11 },
] as const;

/** The layout of one export: that of --layout, or else the oldest that holds its content. `need` and the `add` methods throw CLI_LAYOUT. */
export class Layout {
  readonly #asked: number | undefined;
  #oldest: number = SINCE_LAYOUT.records;

  constructor(flag: string | undefined) {
    if (flag !== undefined && (!/^[1-9]\d*$/.test(flag) || Number(flag) > LAYOUT_NEWEST))
      throw usageError(`--layout ${flag}: must be a number from 1 to ${LAYOUT_NEWEST}`);
    this.#asked = flag === undefined ? undefined : Number(flag);
  }

  get number(): number {
    return this.#asked ?? this.#oldest;
  }

  /** Raises the default; --layout overrides it. */
  prefer(layout: number): void {
    this.#oldest = Math.max(this.#oldest, layout);
  }

  need(needed: number, what: string): void {
    this.prefer(needed);
    if (needed > this.number) throw new ChainError('CLI_LAYOUT', { layout: this.number, needed, what });
  }

  addBundle(files: BundleFiles, { record, values }: Proven): void {
    if (record !== undefined) {
      this.#addSignature(record);
      if (values.has(amendmentKey(record.index)))
        this.need(SINCE_LAYOUT.amendments, `the retraction or correction of record ${record.index}`);
    }
    for (let n = 1; files.has(handoverFile(n)); n += 1) {
      const { extra } = parseTlogProof(utf8Decode(files.get(handoverFile(n)) as Uint8Array));
      const decoded = decodeLeaf(extra as Uint8Array);
      if (decoded.kind === 'block' && decoded.leaf.block.validatorChanges !== undefined)
        this.need(SINCE_LAYOUT.validatorChanges, `the large committee of handover ${n}`);
    }
  }

  addApproval({ records }: ApprovalFile, proposal: Proposal | null): void {
    for (const record of records) this.#addSignature(record);
    if (proposal === null) return;
    if (proposal.config.some(({ type }) => type === 'access-grant'))
      this.need(SINCE_LAYOUT.access, `the access of proposal/${proposal.id}`);
    if (proposal.requirements.some(({ approvers }) => approvers !== undefined))
      this.need(SINCE_LAYOUT.namedApprovers, `the named approvers of proposal/${proposal.id}`);
  }

  /** Plugins before 0.4 cannot say TOO_NEW, so the sender has to know. Empty if every plugin reads the export. */
  note(rules: number): string {
    const oldest = PLUGINS.find((plugin) => plugin.layout >= this.number && plugin.rules >= rules);
    if (oldest === PLUGINS[0]) return '';
    const plugin = `kubectl-chain ${oldest?.name ?? version} or later`;
    return `note: verifying this export (layout ${this.number}, rules ${rules}) needs ${plugin}; an older plugin may report it as TAMPERED\n`;
  }

  #addSignature({ index, transaction }: Subject): void {
    if (transaction.payload.alg === 'sshsig')
      this.need(SINCE_LAYOUT.sshSignatures, `the SSHSIG signature of record ${index}`);
  }
}
