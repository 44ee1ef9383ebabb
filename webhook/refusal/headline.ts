import { counted } from '../../src/codec/english.ts';
import { shortensGracePeriod, verbOf } from '../../src/change/index.ts';
import { totalOf } from '../../src/governance/progress/progress.ts';
import { stopText } from '../../src/governance/progress/stop.ts';
import type { Refused } from '../../src/ports/admission-ledger.ts';
import type { ChangeAttributes } from '../../src/types/change.ts';
import { brakeText } from '../messages.ts';
import { obstacleText } from './window-lines.ts';
import { personOf } from '../../src/governance/teams/roster.ts';

const OPERATIONS = { CREATE: 'creating', UPDATE: 'changing', DELETE: 'deleting', CONNECT: 'connecting to' } as const;
const SUBRESOURCES = new Map([
  ['attach', 'attaching to'],
  ['binding', 'scheduling'],
  ['ephemeralcontainers', 'debugging'],
  ['eviction', 'evicting'],
  ['exec', 'running a command in'],
  ['portforward', 'forwarding a port to'],
  ['scale', 'scaling'],
  ['token', 'creating a token for'],
]);
/** Their kinds are known without the group, and have regular plurals. */
const FAMILIAR_GROUPS = [
  '',
  'apps',
  'autoscaling',
  'batch',
  'policy',
  'networking.k8s.io',
  'rbac.authorization.k8s.io',
];

/** `restarting deployment shop/web needs 2 approvals (GOVERNANCE_VOTES_REQUIRED).` */
export const headline = (attributes: ChangeAttributes, outcome: Refused, isOneCompany = false): string =>
  `${actionOf(attributes)} ${objectOf(attributes)} ${verdictOf(outcome, attributes, isOneCompany)} (${outcome.code}).`;

function actionOf(attributes: ChangeAttributes): string {
  const { operation, subresource } = attributes;
  if (subresource !== '') return SUBRESOURCES.get(subresource) ?? `${OPERATIONS[operation]} the ${subresource} of`;
  if (attributes.gracePeriod?.asked === 0) return 'forcing the deletion of';
  if (shortensGracePeriod(attributes)) return 'shortening the grace period of';
  return verbOf(attributes) === 'restart' ? 'restarting' : OPERATIONS[operation];
}

function objectOf({ group, resource, namespace, name }: ChangeAttributes): string {
  const kind = FAMILIAR_GROUPS.includes(group) ? singular(resource) : `${resource}.${group}`;
  // For the API server, a Namespace is in itself.
  return `${kind} ${namespace === '' || kind === 'namespace' ? '' : `${namespace}/`}${name}`.trimEnd();
}

const singular = (resource: string): string =>
  resource === 'endpoints' ? resource : resource.replace(/ies$/, 'y').replace(/(?<=ss)es$|s$/, '');

function verdictOf(
  { code, proposal, counts, brake, leaseMs }: Refused,
  attributes: ChangeAttributes,
  isOneCompany: boolean,
): string {
  if (proposal === null) return brake ? `is stopped: ${brakeText(brake, isOneCompany)}` : 'is refused';
  if (leaseMs !== null) return 'is approved only once, and an earlier request has reserved that approval';
  if (code === 'GOVERNANCE_POD_NOT_SEEN')
    return 'is approved, but has to wait until kubectl-chain has seen the new container';
  const obstacle = obstacleText(proposal, code, attributes);
  if (obstacle !== undefined) return obstacle;
  if (proposal.state === 'REJECTED') return 'was rejected';
  if (proposal.stop !== undefined)
    return `is no longer approved: proposal/${proposal.id} ${stopText(proposal.stop, (id) => (isOneCompany ? personOf(id).member : id))}`;
  if (proposal.state === 'APPROVED') return 'has an approval, but it does not cover this request';
  if (proposal.state !== 'OPEN') return 'is not approved';
  const missing = Math.max(0, ...counts.map(({ progress }) => progress.missing));
  // There are enough approvals, but the proposal still waits for something else.
  if (missing === 0) return 'is not approved yet';
  const hasSome = counts.some(({ progress }) => totalOf(progress).given > 0);
  return `needs ${counted(missing, hasSome ? 'more approval' : 'approval')}`;
}
