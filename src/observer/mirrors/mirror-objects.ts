import {
  MIRROR_GROUP,
  MIRROR_KINDS,
  MIRROR_PROGRESS,
  MIRROR_TEXT_MAX,
  MIRROR_VERSION,
  type MirrorFields,
  type MirrorResource,
} from '../../change/mirror-resources.ts';
import { configTitle } from '../../client/config-title.ts';
import { totalForPrograms } from '../../governance/progress/progress.ts';
import { describeRestriction } from '../../governance/progress/restriction.ts';
import { progressText } from '../../governance/progress/text.ts';
import { unusedCount } from '../../governance/transitions.ts';
import { KEY } from '../../execution/state-keys.ts';
import { findingKey, openFindingsKey } from '../../modules/findings/state-keys.ts';
import type { Finding } from '../../modules/findings/types.ts';
import { LIVE_PROPOSALS_KEY } from '../../modules/proposals/state-keys.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import { stateDocument } from '../../replica/state-document.ts';
import type { ClusterId } from '../../types/brand.ts';

/** Of each resource, the newest ones that can still change are shown, and the newest ones in any state. */
export const OPEN_MAX = 150;
export const RECENT_MAX = 50;

export type MirrorReader = Pick<LedgerReader, 'stateGet' | 'proposal' | 'countsOf'>;

type Texts = Readonly<Record<string, string>>;

export type Mirror = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels: Texts; readonly annotations: Texts };
  readonly status: Readonly<Record<string, string | boolean>>;
};

/** The objects that the cluster should have. They follow from the state alone, so all observers want the same. */
export function mirrorsOf(reader: MirrorReader, cluster: ClusterId): Record<MirrorResource, readonly Mirror[]> {
  const proposals = shownIds({
    last: stateDocument(reader, KEY.meta)?.proposals ?? 0,
    open: stateDocument(reader, LIVE_PROPOSALS_KEY) ?? [],
  });
  const findings = shownIds(stateDocument(reader, openFindingsKey(cluster)) ?? { last: 0, open: [] });
  return {
    proposals: proposals
      .flatMap((id) => reader.proposal(id) ?? [])
      .filter((proposal) => proposal.cluster === cluster || proposal.kind === 'configuration')
      .map((proposal) => proposalMirror(reader, proposal)),
    findings: findings.flatMap((id) => stateDocument(reader, findingKey(cluster, id)) ?? []).map(findingMirror),
  };
}

/** Newest first. */
function shownIds({ last, open }: { readonly last: number; readonly open: readonly number[] }): readonly number[] {
  const recent = Array.from({ length: Math.min(last, RECENT_MAX) }, (_, i) => last - i);
  return [...new Set([...recent, ...open.toSorted((a, b) => b - a).slice(0, OPEN_MAX)])];
}

function proposalMirror(reader: MirrorReader, proposal: Proposal): Mirror {
  const { id, state, requester, config, changeCount, executed, requirements, votes } = proposal;
  const [first] = config;
  const others = changeCount + config.length - 1;
  const isUsable = state === 'APPROVED' && proposal.unused === 'READY' && unusedCount(proposal) > 0;
  const counts = reader.countsOf(proposal);
  const progress = changeCount > 1 ? ` ${executed}/${changeCount}` : '';
  const fields = {
    state,
    execution: state === 'APPROVED' && changeCount > 0 ? executionOf(proposal) + progress : '',
    author: requester.user,
    change: (first === undefined ? proposal.title : configTitle(first)) + (others > 0 ? ` (+${others})` : ''),
    policy: requirements.map(({ policy }) => policy).join(','),
    approvals:
      state === 'OPEN'
        ? counts
            .map(totalForPrograms)
            .map(({ given, needed }) => `${given}/${needed}`)
            .join(',')
        : '',
    votes: votes
      .flatMap(({ org, member, choice, frozen }) => (frozen ? [] : `${org}/${member}:${choice}`))
      .toSorted()
      .join(','),
    opened: timeOf(proposal.openedMs),
    deadline: timeOf(state === 'OPEN' ? proposal.deadlineVotingMs : isUsable ? proposal.deadlineExecutionMs : null),
  };
  const voted = progressText(
    proposal,
    counts.map((count) => count.progress),
  );
  const terms = isUsable ? describeRestriction(proposal.grants, timeOf) : '';
  const annotations = { [MIRROR_PROGRESS]: shown(terms === '' ? voted : `${terms}. ${voted}`) };
  return mirror('proposals', id, `kubectl chain show proposal/${id}`, fields, annotations);
}

/** The state of the change that is least advanced. */
function executionOf(proposal: Proposal): string {
  if (unusedCount(proposal) > 0) return proposal.unused;
  if (proposal.reserved.length > 0) return 'RESERVED';
  return proposal.uncertain > 0 ? 'UNCERTAIN' : 'EXECUTED';
}

function findingMirror({ id, cluster, state, kind, subject, objects, reports, openedMs, closedMs }: Finding): Mirror {
  return mirror('findings', id, `kubectl chain audit --findings --cluster-name ${cluster}`, {
    state,
    type: kind,
    subject,
    objects: objects
      .map(({ resource, namespace, name }) => [resource, namespace, name].filter(Boolean).join('/'))
      .join(','),
    observers: reports.map(({ org }) => org).join(','),
    opened: timeOf(openedMs),
    closed: timeOf(closedMs),
  });
}

function mirror<Resource extends MirrorResource>(
  resource: Resource,
  id: number,
  command: string,
  fields: Readonly<Record<MirrorFields[Resource], string> & { state: string }>,
  annotations: Texts = {},
): Mirror {
  const texts = Object.entries<string>(fields).flatMap(([name, text]) => (text === '' ? [] : [[name, shown(text)]]));
  return {
    apiVersion: `${MIRROR_GROUP}/${MIRROR_VERSION}`,
    kind: MIRROR_KINDS[resource],
    metadata: {
      name: String(id),
      labels: { 'app.kubernetes.io/managed-by': 'kubectl-chain', [`${MIRROR_GROUP}/state`]: fields.state },
      annotations: {
        ...annotations,
        [`${MIRROR_GROUP}/unverified`]: `A read-only copy that proves nothing. To verify: ${command}`,
      },
    },
    status: { ...(Object.fromEntries(texts) as Texts), verified: false },
  };
}

/** Users choose these names, and other tools print them. The API server would replace half of a surrogate pair, and the object would never match. */
function shown(text: string): string {
  const cut = text.length > MIRROR_TEXT_MAX ? `${text.slice(0, MIRROR_TEXT_MAX - 1)}…` : text;
  return cut.replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, '\uFFFD');
}

const timeOf = (ms: number | null): string => (ms === null ? '' : new Date(ms).toISOString().replace(/\.\d+/, ''));
