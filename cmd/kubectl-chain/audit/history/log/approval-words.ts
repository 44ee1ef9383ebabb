import type { VerifiedRecord } from '../../../../../src/client/answer.ts';
import { ratifiedBy, usesOf } from '../../../../../src/client/approvals/approval.ts';
import { blocksIn } from '../../../../../src/client/log-range.ts';
import type { ChainReader } from '../../../../../src/client/reader.ts';
import { basisOf, isWarned } from '../../../../../src/governance/basis.ts';
import { breakGlassKey } from '../../../../../src/modules/emergency/state-keys.ts';
import type { Finding } from '../../../../../src/modules/findings/types.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import { documentsBy } from '../../../../../src/review/chain/state-documents.ts';
import { Ballots } from '../../../core/records/ballots.ts';
import type { ProposalCache } from '../../../../../src/review/records/proposal-cache.ts';
import type { RecordJson } from '../../../../../src/review/records/record.ts';
import { approvalOf, type VoteSource } from '../approvals/approval.ts';
import type { Approver } from '../approvals/approvers.ts';
import {
  isAboutFinding,
  openUses,
  outcomeOf,
  votedUses,
  type EmergencyUse,
  type Ratification,
} from '../approvals/ratifications.ts';

/** The API server may review the last use of break-glass again, shortly after its ratification has opened. */
const LATE_USE_MS = 3_600_000;

export interface ApprovalCells {
  readonly approvedBy: string;
  readonly reason: string;
}

/** Puts into words what `../approvals` says about a change. Unlike a report, it reads only the proposals that its rows need. */
export class ApprovalWords {
  readonly #reader: ChainReader;
  readonly #proposals: ProposalCache;
  readonly #orgs: readonly string[];
  readonly #nowMs: number;
  readonly #votes: VoteSource;
  #uses: Map<number, EmergencyUse> | undefined;

  constructor(reader: ChainReader, proposals: ProposalCache, orgs: readonly string[], nowMs: number) {
    this.#reader = reader;
    this.#proposals = proposals;
    this.#orgs = orgs;
    this.#nowMs = nowMs;
    this.#votes = {
      proposal: async (id) => (await proposals.load([id]))[0],
      ballots: new Ballots({
        async *blocks({ from }) {
          const head = await reader.head();
          if (head !== undefined) yield* blocksIn(reader.range(head, { from, to: head.state.logSize }));
        },
      }),
    };
  }

  /** ORG/MEMBER, without the organisation if the chain has no other. */
  person(id: string): string {
    return this.#orgs.every((org) => id.startsWith(`${org}/`)) ? id.slice(id.indexOf('/') + 1) : id;
  }

  async ofChange(record: VerifiedRecord, line: RecordJson): Promise<ApprovalCells> {
    const basis = basisOf(record);
    const { proposal, approvers, reason } = await approvalOf(this.#votes, record);
    const plain = (approvedBy: string): ApprovalCells => ({ approvedBy, reason });
    const voted = (how: string): ApprovalCells =>
      proposal === undefined
        ? plain(`${how}proposal/${line.proposal} (no node has its votes)`)
        : {
            approvedBy: `${this.#names(approvers)} (${how}proposal/${proposal.id})`,
            // The report has a column of its own for the source.
            reason: reason || (proposal.source?.url ?? ''),
          };
    switch (basis.kind) {
      case 'none':
        return withoutAdmission(line);
      case 'free':
        return plain(isWarned(line) ? 'nobody: the policy only warns' : 'no vote needed');
      case 'baseline':
        return plain(
          `restores an accepted state${basis.grant?.name === 'restore' ? ` (rollback of proposal/${basis.grant.proposal})` : ''}`,
        );
      case 'approval':
        return voted('');
      case 'repetition':
        return voted('repeats ');
      case 'restoration':
        return voted(`rollback of proposal/${basis.grant.proposal} to `);
      case 'reversal':
        return voted('rollback of ');
      case 'hook':
        return voted('hook of ');
      case 'session':
        return voted('Pod of ');
      case 'helm-storage':
        return voted("Helm's record of ");
      case 'access':
        return voted('access by ');
      case 'break-glass':
      case 'ticket': {
        const use = await this.#emergencyUse(usesOf(record), Date.parse(line.time));
        if (use === undefined) return plain(`${basis.kind}, no ratification found`);
        return { approvedBy: `${basis.kind}, ${this.#verdict(use.ratification)}`, reason: reason || use.incident };
      }
    }
  }

  async ofFinding(finding: Finding): Promise<ApprovalCells> {
    // Before rules 10, a finding does not name its proposal.
    if (finding.proposal !== null) await this.#proposals.load([finding.proposal]);
    const accepts = (one: Proposal): boolean => one.state === 'EXECUTED' && isAboutFinding(one, finding);
    await this.#proposals.find(finding.openedMs, accepts, finding.closedMs ?? Infinity);
    const { state, isConfirmed, ratification, reason } = outcomeOf(finding, this.#proposals.known, await this.#now());
    const verdict = ratification === null ? [] : [this.#verdict(ratification)];
    if (state === 'ratified') return { approvedBy: verdict.join(''), reason };
    const facts = state === 'repaired' ? [...verdict, 'resolved since'] : isConfirmed ? verdict : ['not confirmed'];
    return { approvedBy: ['nobody', ...facts].join('; '), reason };
  }

  async #emergencyUse(uses: readonly number[], timeMs: number): Promise<EmergencyUse | undefined> {
    // Before the proposals: if break-glass ends in between, its uses are in one of them.
    this.#uses ??= new Map(
      [...(await documentsBy(this.#reader, this.#orgs, breakGlassKey)).values()].flatMap(openUses),
    );
    const isAbout = (one: Proposal): boolean => ratifiedBy(one, uses) !== undefined;
    const first = await this.#proposals.find(timeMs - LATE_USE_MS, (one) => isAbout(one) && one.origin === 'refusal');
    if (first !== undefined)
      await this.#proposals.find(first.openedMs, (one) => isAbout(one) && one.state === 'EXECUTED');
    for (const [index, use] of votedUses(this.#proposals.known, await this.#now())) this.#uses.set(index, use);
    return uses.map((index) => this.#uses?.get(index)).find(Boolean);
  }

  /** The user's clock may be behind the chain's. */
  async #now(): Promise<number> {
    return Math.max(this.#nowMs, (await this.#reader.head())?.header.timeMs ?? 0);
  }

  #verdict({ state, proposal, approvers }: Ratification): string {
    const words = {
      ratified: approvers.length === 0 ? 'ratified' : `ratified by ${this.#names(approvers)}`,
      pending: 'not ratified yet',
      'not-opened': 'not ratified yet',
      overdue: 'not ratified in time',
      rejected: 'rejected',
    };
    return `${words[state]}${proposal === null ? '' : ` (proposal/${proposal})`}`;
  }

  #names(approvers: readonly Approver[]): string {
    return approvers
      .map(
        ({ member, passkey, voided }) =>
          `${this.person(member)}${passkey ? ' [passkey]' : ''}${voided ? ' [voided]' : ''}`,
      )
      .join(', ');
  }
}

function withoutAdmission({ decision, code, proposal, undecided }: RecordJson): ApprovalCells {
  if (decision === 'RECORDED')
    return { approvedBy: undecided === undefined ? 'no vote needed' : 'nobody: NO-QUORUM', reason: '' };
  if (decision === 'WAITING') return { approvedBy: 'not decided', reason: 'a witness is missing' };
  const approvedBy = `${decision.toLowerCase()}${proposal === null ? '' : ` (proposal/${proposal})`}`;
  return { approvedBy, reason: code === 'GOVERNANCE_VOTES_REQUIRED' ? 'needed votes' : code };
}
