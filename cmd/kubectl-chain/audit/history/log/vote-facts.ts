import type { VerifiedRecord } from '../../../../../src/client/answer.ts';
import { ratifiedBy, usesOf } from '../../../../../src/client/approvals/approval.ts';
import { blocksIn } from '../../../../../src/client/log-range.ts';
import type { ChainReader } from '../../../../../src/client/reader.ts';
import { basisOf, isWarned } from '../../../../../src/governance/basis.ts';
import { KEY } from '../../../../../src/execution/state-keys.ts';
import { breakGlassKey } from '../../../../../src/modules/emergency/state-keys.ts';
import type { Finding } from '../../../../../src/modules/findings/types.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import { listedDocuments } from '../../../../../src/review/chain/state-documents.ts';
import { Ballots } from '../../../core/records/ballots.ts';
import type { ProposalCache } from '../../../../../src/review/records/proposal-cache.ts';
import type { RecordJson } from '../../../../../src/review/records/record.ts';
import { approvalOf, type VoteSource } from '../approvals/approval.ts';
import { approversOf, authorOf, reasonOf, type Approver } from '../approvals/approvers.ts';
import {
  isAboutFinding,
  openUses,
  outcomeOf,
  votedUses,
  type EmergencyUse,
  type Ratification,
} from '../approvals/ratifications.ts';
import { StepIns } from '../approvals/step-ins.ts';
import { isChange } from './change-words.ts';
import type { VoteFacts } from './row.ts';

/** The API server may review the last use of break-glass again, shortly after its ratification has opened. */
export const LATE_USE_MS = 3_600_000;

export const NO_VOTE: Omit<VoteFacts, 'reason'> = {
  author: '',
  approvers: [],
  ratification: null,
  stepIn: null,
  approval: '',
};

/** Gathers what `../approvals` says about a row. Unlike a report, it reads only the proposals that its rows need. */
export class Votes {
  readonly #reader: ChainReader;
  readonly #proposals: ProposalCache;
  readonly #stepIns: StepIns;
  readonly #votes: VoteSource;
  #uses: Map<number, EmergencyUse> | undefined;

  constructor(reader: ChainReader, proposals: ProposalCache) {
    this.#reader = reader;
    this.#proposals = proposals;
    this.#stepIns = new StepIns(reader, proposals);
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

  /** Reads the proposals of all these lines at once, so that `ofRecord` need not ask for each. */
  async prepare(lines: readonly RecordJson[]): Promise<void> {
    await this.#proposals.load(
      lines.flatMap(({ decision, type, proposal, grant }) =>
        decision === 'ADMITTED' || type === 'proposal' ? [proposal ?? [], grant?.proposal ?? []].flat() : [],
      ),
    );
  }

  async ofRecord(record: VerifiedRecord, line: RecordJson): Promise<VoteFacts> {
    if (isChange(line)) return this.#ofChange(record, line);
    const { type, decision, reason } = line;
    const proposal = type === 'proposal' ? this.#proposals.get(line.proposal ?? 0) : undefined;
    // A change of the configuration has no record but its proposal, so that row names who approved it.
    if (proposal?.kind === 'configuration' && proposal.state === 'EXECUTED') {
      const approvers = approversOf(proposal);
      return {
        ...NO_VOTE,
        author: authorOf(proposal),
        approvers,
        approval: namesOf(approvers),
        reason: reasonOf(proposal),
      };
    }
    return { ...NO_VOTE, approval: ['DONE', 'RECORDED'].includes(decision) ? '' : decision.toLowerCase(), reason };
  }

  async #ofChange(record: VerifiedRecord, line: RecordJson): Promise<VoteFacts> {
    const [basis, timeMs] = [basisOf(record), Date.parse(line.time)];
    const { proposal, votes, approvers, reason } = await approvalOf(this.#votes, record);
    const plain = (approval: string): VoteFacts => ({ ...NO_VOTE, approval, reason: reason || line.reason });
    const voted = async (how: string): Promise<VoteFacts> => {
      if (proposal === undefined) return plain(`${how}proposal/${line.proposal} (no node has its votes)`);
      const stepIn = await this.#stepIns.behind(proposal, votes, timeMs);
      const inPlace = stepIn === null ? '' : `; the committee stepped in for team ${stepIn.team}`;
      return {
        ...plain(`${namesOf(approvers)} (${how}proposal/${proposal.id})${inPlace}`),
        author: authorOf(proposal),
        approvers,
        stepIn,
        // The report has a column of its own for the source.
        reason: reason || (proposal.source?.url ?? ''),
      };
    };
    switch (basis.kind) {
      case 'none':
        return plain(withoutAdmission(line));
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
        const use = await this.#emergencyUse(usesOf(record), timeMs);
        if (use === undefined) return plain(`${basis.kind}, no ratification found`);
        const { ratification, incident } = use;
        return { ...plain(`${basis.kind}, ${verdictOf(ratification)}`), ratification, reason: reason || incident };
      }
    }
  }

  async ofFinding(finding: Finding): Promise<VoteFacts> {
    // Before rules 10, a finding does not name its proposal.
    if (finding.proposal !== null) await this.#proposals.load([finding.proposal]);
    const accepts = (one: Proposal): boolean => one.state === 'EXECUTED' && isAboutFinding(one, finding);
    await this.#proposals.find(finding.openedMs, accepts, finding.closedMs ?? Infinity);
    const { state, isConfirmed, ratification, reason } = outcomeOf(finding, this.#proposals.known, this.#nowMs);
    const verdict = ratification === null ? [] : [verdictOf(ratification)];
    const facts = state === 'repaired' ? [...verdict, 'resolved since'] : isConfirmed ? verdict : ['not confirmed'];
    const approval = (state === 'ratified' ? verdict : ['nobody', ...facts]).join('; ');
    return { ...NO_VOTE, ratification, approval, reason };
  }

  async #emergencyUse(uses: readonly number[], timeMs: number): Promise<EmergencyUse | undefined> {
    // Before the proposals: if break-glass ends in between, its uses are in one of them.
    this.#uses ??= new Map((await listedDocuments(this.#reader, KEY.orgs, breakGlassKey)).flatMap(openUses));
    const isAbout = (one: Proposal): boolean => ratifiedBy(one, uses) !== undefined;
    const first = await this.#proposals.find(timeMs - LATE_USE_MS, (one) => isAbout(one) && one.origin === 'refusal');
    if (first !== undefined)
      await this.#proposals.find(first.openedMs, (one) => isAbout(one) && one.state === 'EXECUTED');
    for (const [index, use] of votedUses(this.#proposals.known, this.#nowMs)) this.#uses.set(index, use);
    return uses.map((index) => this.#uses?.get(index)).find(Boolean);
  }

  get #nowMs(): number {
    return this.#reader.requestTimeMs();
  }
}

function verdictOf({ state, proposal, approvers }: Ratification): string {
  const words = {
    ratified: approvers.length === 0 ? 'ratified' : `ratified by ${namesOf(approvers)}`,
    pending: 'not ratified yet',
    'not-opened': 'not ratified yet',
    overdue: 'not ratified in time',
    rejected: 'rejected',
  };
  return `${words[state]}${proposal === null ? '' : ` (proposal/${proposal})`}`;
}

export const markedName = ({ member, passkey, voided }: Approver, gap: string): string =>
  [member, ...(passkey ? ['[passkey]'] : []), ...(voided ? ['[voided]'] : [])].join(gap);

const namesOf = (approvers: readonly Approver[]): string => approvers.map((one) => markedName(one, ' ')).join(', ');

function withoutAdmission({ decision, proposal, undecided }: RecordJson): string {
  if (decision === 'RECORDED') return undecided === undefined ? 'no vote needed' : 'nobody: NO-QUORUM';
  if (decision === 'WAITING') return 'not decided';
  return `${decision.toLowerCase()}${proposal === null ? '' : ` (proposal/${proposal})`}`;
}
