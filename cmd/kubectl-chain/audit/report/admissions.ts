import { isNodeConnection, isObservedOnly, LAST_APPLIED_PATH } from '../../../../src/change/index.ts';
import type { LoggedRecord } from '../../../../src/client/log-range.ts';
import { basisOf, grantText, isWarned, reviewedAs, usedGrant } from '../../../../src/governance/basis.ts';
import { forAnybody } from '../../../../src/governance/deployers/entries.ts';
import { isAbout, matchedPolicies, warningPolicies } from '../../../../src/governance/match.ts';
import type { Policy } from '../../../../src/governance/policy.ts';
import { otherRollbackOf, otherRollbackText } from '../../../../src/modules/admission/other-company-text.ts';
import type { MutationPayload, RecordedChange } from '../../../../src/modules/admission/types.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../../../src/types/change.ts';
import type { TxResult } from '../../../../src/types/transaction.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { resourceCell } from '../../../../src/review/records/record.ts';
import { approvalOf, type Approval, type VoteSource } from '../history/approvals/approval.ts';
import { authorOf, fourEyesOf, fourEyesOfAccess, type Voters } from '../history/approvals/approvers.ts';
import { Ballots } from '../../core/records/ballots.ts';
import type { Decisions } from './decisions.ts';
import { isNoOp, ObjectHistory } from './object-history.ts';
import { agreedBy, newRow, timeText, UNKNOWN_AUTHOR, type Row } from './row.ts';
import type { Source } from './source/source.ts';

/** A row before the reports of the observers, which come later in the log. */
export interface Change {
  readonly row: Row;
  /** The chain waited in vain for a report about a change of its proposal. */
  readonly isUncertain?: boolean;
}

/** A vote takes effect within its block, or at the end of an epoch. */
const ENFORCED_WITHIN_MS = 10_000;

const namesOf = (policies: readonly Policy[]): readonly string[] => policies.map(({ name }) => name);

/** Voters gave the right, but one user decided to use it against the release of another company. */
function withOtherCompany(row: Row, result: TxResult, attributes: ChangeAttributes): Row {
  const [{ otherCompany }, rollback] = [result, otherRollbackOf(result, attributes)];
  if (otherCompany === undefined || rollback === undefined) return row;
  const notes = [otherRollbackText(rollback), ...row.notes];
  const unknown = otherCompany.right === 'unchecked' && { author: UNKNOWN_AUTHOR, appliedBy: UNKNOWN_AUTHOR };
  return { ...row, ...unknown, exception: 'other-company', otherCompany, secondPerson: false, notes };
}

function underAccess({ proposal }: Approval, voters: Voters): Partial<Row> {
  const eyes = proposal && fourEyesOfAccess(proposal, voters);
  const granted =
    eyes === undefined
      ? { notes: ['the proposal of its access is not available'] }
      : { secondPerson: eyes.hasSecondPerson, ...agreedBy(eyes) };
  return { basis: 'access', exception: 'access', ...granted };
}

/** Says why a change got in, and who made it, from what was known at its time. */
export class Admissions {
  /** Callers must add each record to it before they ask about that record. */
  readonly history: ObjectHistory;
  readonly #votes: VoteSource;
  readonly #decisions: Decisions;

  constructor(source: Source, decisions: Decisions) {
    this.history = new ObjectHistory(source);
    this.#votes = { proposal: (id) => decisions.proposal(id), ballots: new Ballots(source) };
    this.#decisions = decisions;
  }

  /** Undefined if the change did not get in. */
  async ofMutation(record: LoggedRecord, payload: MutationPayload, timeMs: number): Promise<Change | undefined> {
    const change = await this.#byBasis(record, payload, timeMs);
    if (change === undefined) return undefined;
    const { row } = change;
    if (row.basis === 'no-policy') return { row: this.#unlessRead(row, payload.attestation.attributes) };
    const governed = { ...row, secondPerson: row.secondPerson ?? false };
    return { ...change, row: withOtherCompany(governed, record.leaf.result, payload.attestation.attributes) };
  }

  async #byBasis(record: LoggedRecord, { attestation }: MutationPayload, timeMs: number): Promise<Change | undefined> {
    const [basis, { result }] = [basisOf(record), record.leaf];
    if (basis.kind === 'none') return undefined;
    const { attributes, bodyHash } = attestation;
    const approval = await approvalOf(this.#votes, record);
    const row = this.#rowOf(attributes, timeMs, {
      approvers: approval.approvers,
      reason: approval.reason,
      record: record.index,
      proposal: result.proposal,
      stored: 'unknown',
      bodyHash,
      ...('grant' in basis && { grant: basis.grant, notes: [`admitted by the ${grantText(basis.grant)}`] }),
    });
    const all = this.#decisions.configuration.policies.allAt(timeMs);
    const withoutVotes = (fields: Partial<Row>): Change => ({
      row: { ...row, policies: namesOf(matchedPolicies(all, attributes)), ...fields },
    });
    const withWarning = (plain: Row): Row => {
      if (!isWarned(result)) return plain;
      const policies = [...plain.policies, ...namesOf(warningPolicies(all, attributes))];
      return { ...plain, exception: 'warned', basis: plain.basis === 'exemption' ? plain.basis : 'warning', policies };
    };
    switch (basis.kind) {
      case 'ticket': {
        const { ticket, isReused } = basis;
        const notes = [
          `made at about ${timeText(ticket.timeMs)}, while the chain had no quorum`,
          ...when(isReused, 'a node admitted it with a ticket that was already used'),
        ];
        return withoutVotes({ basis: 'emergency', exception: 'ticket', notes });
      }
      case 'break-glass':
        return withoutVotes({ basis: 'emergency', exception: 'break-glass' });
      case 'access':
        return withoutVotes(underAccess(approval, this.#decisions.configuration));
      case 'baseline':
        return withoutVotes({ basis: isNoOp(attestation) ? 'baseline' : 'rollback' });
      case 'free':
        return { row: withWarning({ ...row, ...this.#unmatched(attributes, timeMs) }) };
      case 'approval':
        return this.#approved(withWarning(row), record, attestation, approval, undefined);
      case 'restoration':
      case 'reversal':
        return this.#approved(withWarning(row), record, attestation, approval, 'rollback');
      case 'repetition':
      case 'hook':
      case 'session':
      case 'helm-storage':
        return this.#approved(withWarning(row), record, attestation, approval, basis.kind);
    }
  }

  /** Has `policies` only if it concerns an auditor: an exempt write, or the end of a governed object that no controller will replace. */
  ofSpooled({ attributes, owners, undecided }: RecordedChange, record: number, entry: number, timeMs: number): Row {
    const { policies, clusters } = this.#decisions.configuration;
    const { cluster, user, operation, paths } = attributes;
    const isOperator = clusters.at(cluster, timeMs)?.operators?.some((one) => one.user === user) === true;
    const isNamed =
      undecided !== undefined || isOperator || (operation === 'DELETE' && !owners.some(({ controller }) => controller));
    const fields = {
      record,
      entry,
      policies: isNamed ? namesOf(matchedPolicies(policies.allAt(timeMs), attributes)) : [],
    };
    if (undecided !== undefined) {
      const row = this.#rowOf(attributes, timeMs, { ...fields, basis: 'no-quorum', exception: 'no-quorum' });
      return row.policies.length > 0 ? { ...row, secondPerson: false } : this.#unlessRead(row, attributes);
    }
    const what = isOperator
      ? 'an exempt operator'
      : paths.includes(LAST_APPLIED_PATH)
        ? "only kubectl's last-applied-configuration"
        : 'the control plane';
    const notes = [`a write of ${what}: recorded without a decision and without its content`];
    return this.#rowOf(attributes, timeMs, { ...fields, basis: isOperator ? 'exemption' : 'observed', notes });
  }

  /** For a request that no policy matches. Webhooks record reads under rules before 9, and without a quorum. */
  #unlessRead(row: Row, attributes: ChangeAttributes): Row {
    if (attributes.operation !== 'CONNECT') return row;
    const [{ configuration }, timeMs] = [this.#decisions, Date.parse(row.time)];
    const cluster = configuration.clusters.at(attributes.cluster, timeMs);
    if (!isNodeConnection(attributes, cluster, configuration.validatorsAt(timeMs))) return row;
    const notes = ['a connection to a node of the chain, which changes nothing'];
    return { ...row, type: 'event', exception: null, basis: '', stored: '', readsChain: true, notes };
  }

  #rowOf(attributes: ChangeAttributes, timeMs: number, fields: Partial<Row>): Row {
    const { cluster, namespace, operation, group, resource, name, user, paths, subresource } = attributes;
    const object = `${resourceCell({ group, resource, subresource: '' })}/${name}${subresource === '' ? '' : ` (${subresource})`}`;
    const author = this.#decisions.configuration.personAt(cluster, user, timeMs);
    return newRow('change', timeMs, {
      cluster,
      namespace,
      operation,
      object,
      author,
      appliedBy: user,
      paths,
      ...fields,
    });
  }

  #unmatched(attributes: ChangeAttributes, timeMs: number): Partial<Row> {
    const { policies } = this.#decisions.configuration;
    const isFree = (policy: Policy): boolean => matchedPolicies([policy], attributes).length === 0;
    const excluding = policies
      .allAt(timeMs)
      .filter(({ spec }) => spec.mode !== 'warn' && isAbout({ ...spec, exclude: [], deployers: [] }, attributes))
      // The chain says that no policy matched. So a version that would match came into force just after the record.
      .flatMap((one) => (isFree(one) ? one : (policies.at(one.name, timeMs - ENFORCED_WITHIN_MS) ?? [])))
      .filter(isFree);
    const exempting = matchedPolicies(
      excluding.map((one) => ({ ...one, spec: forAnybody(one.spec) })),
      attributes,
    );
    if (exempting.length > 0) return { basis: 'exemption', policies: namesOf(exempting) };
    return {
      basis: 'no-policy',
      notes: excluding.map(({ name }) => `policy ${name} leaves such changes free for everybody`),
    };
  }

  /** `stated`: undefined if only the object's history tells how the approval was used. */
  async #approved(
    row: Row,
    record: LoggedRecord,
    attestation: ChangeAttestation,
    { proposal, votes }: Approval,
    stated: Row['basis'] | undefined,
  ): Promise<Change> {
    if (proposal === undefined)
      return {
        row: {
          ...row,
          basis: stated ?? 'approval',
          author: UNKNOWN_AUTHOR,
          notes: [...row.notes, 'approved, but its proposal is not available'],
        },
      };
    const eyes = fourEyesOf(proposal, this.#decisions.configuration, votes);
    const { hasSecondPerson, selfApprovals: own } = eyes;
    const isChange = reviewedAs(basisOf(record)) === 'change';
    const use = isChange ? await this.history.useOf(record, attestation, proposal) : undefined;
    const [basis, earlier] = [stated ?? use?.basis ?? 'approval', use?.earlier];
    const grant = usedGrant(basisOf(record), proposal);
    // Observers attest such a change under the name in its proposal.
    const isObserved = isObservedOnly(attestation.attributes.group);
    const again = `${basis === 'rollback' ? 'a rollback to' : 'a repetition of'} record ${earlier}, which ${authorOf(proposal)} proposed`;
    const approved: Row = {
      ...row,
      basis,
      ...(grant && { grant }),
      exception: own.length > 0 ? 'self-approved' : row.exception,
      author: basis === 'approval' ? authorOf(proposal) : row.author,
      secondPerson: hasSecondPerson && basis !== 'helm-storage',
      ...(basis !== 'helm-storage' && agreedBy(eyes)),
      ...(proposal.source && { source: proposal.source }),
      policies: [...new Set([...proposal.requirements.map(({ policy }) => policy), ...row.policies])],
      ...(isObserved && stated !== undefined && { author: UNKNOWN_AUTHOR }),
      ...(isObserved && { basis: 'observed', appliedBy: UNKNOWN_AUTHOR }),
      notes: [
        ...when(earlier !== undefined, `${again}; the votes and the reason are from then`),
        ...when(isObserved, 'observers found the approved change in the cluster; nobody knows who made it'),
        ...when(row.reason !== proposal.reason, 'the proposal has no reason, so this one is from its approvers'),
        ...row.notes,
        ...own,
      ],
    };
    // Helm's Secrets have no votes of their own.
    const marked =
      basis === 'helm-storage'
        ? approved
        : this.#decisions.configuration.committees.marked(approved, proposal, votes ?? proposal.votes);
    return { row: marked, isUncertain: isChange && proposal.uncertain > 0 };
  }
}
