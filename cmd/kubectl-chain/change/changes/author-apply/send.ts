import { listAt, textAt } from '../../../../../src/change/json.ts';
import { changeTitle } from '../../../../../src/codec/change-title.ts';
import { canonicalText } from '../../../../../src/codec/index.ts';
import { pathOf } from '../../../../../src/codec/object-path.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import type { Proposal } from '../../../../../src/modules/proposals/types.ts';
import { isDefinition } from '../../../../../src/review/cluster/objects.ts';
import type { Identity } from '../../../core/chain/identity.ts';
import type { Session } from '../../../core/chain/session.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { PredictedRequest } from '../../../core/prediction/canonical.ts';
import type { ClusterRequests } from '../../../core/prediction/cluster-requests.ts';
import { isTerminating, optionsApproved } from '../../../core/prediction/deletion.ts';
import { failedWith, statusIn } from '../../../../../src/review/cluster/api-status.ts';
import { migrateOwnership } from '../../../core/prediction/server-side-migration.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import { poll, pollUntil } from '../../../core/terminal/poll.ts';
import { inline } from '../../../../../src/text/terminal.ts';
import { answer, tell, warn } from '../../../core/terminal/tell.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { DELETION_WAIT_MS } from '../apply.ts';
import { ownershipChanges } from './ownership.ts';
import { planSteps, type Step } from './plan.ts';
import { PASSING_REFUSALS } from './refusals.ts';

const POLL_MS = 1_000;
const ATTEMPTS_MAX = 5;
const ESTABLISHED_WAIT_MS = 30_000;
/** Observers free an approval about 65 s after a request that stored nothing. */
const HELD_POLL_MS = 10_000;
const HELD_WAIT_MS = 180_000;
/** The first three occur if somebody else applies the same change. */
const TRANSIENT = ['AlreadyExists', 'Conflict', 'NotFound', ...PASSING_REFUSALS] as const;

/** The requests that were proposed in one cluster. */
export interface Target extends ClusterRequests {
  /** The requests for the same objects now. */
  readonly predict: () => Promise<readonly PredictedRequest[]>;
  /** For another tool than kubectl. */
  readonly apply?: typeof applyApproved;
}

/**
 * Sends the author's own manifests, not the bodies as `apply` does: only they have the values of Secrets, the objects that need no vote, and the field
 * ownership on which the next `kubectl apply` relies. Returns the number of changes made.
 */
export async function applyApproved(
  target: Target,
  identity: Identity,
  approved: readonly Proposal[],
  options: { readonly yes?: boolean },
): Promise<number> {
  const { terminal } = target.session;
  const kube = new KubeApi(terminal, target.session.options);
  const sent = new Set<string>();
  const keyOf = ({ operation, resource, namespace, name }: PredictedRequest): string =>
    `${operation === 'DELETE' ? 'delete' : 'write'} ${pathOf(resource, namespace, name)}`;
  let left: readonly PredictedRequest[] = [];
  const predictLeft = async () => (await target.predict()).filter((request) => !sent.has(keyOf(request)));
  const plan = async (): Promise<readonly Step[]> => {
    left = await predictLeft();
    return planSteps(target, identity, left, approved);
  };
  return poll(terminal, POLL_MS, async ({ attempt }) => {
    const steps = await whenFree(terminal, plan);
    if (attempt === 1 && approved.length === 0 && steps.length > 0) await confirmSteps(target.session, steps, options);
    try {
      await sendSteps(terminal, kube, steps, (request) => sent.add(keyOf(request)));
      let unchanged = await ownershipChanges(target.session, left);
      // The steps may have taken long, and the files must not undo what a colleague has changed meanwhile.
      if (unchanged.length > 0 && steps.length > 0)
        unchanged = await ownershipChanges(target.session, await predictLeft());
      for (const request of unchanged) await sendOwnership(terminal, kube, request);
      return sent.size;
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !failedWith(error, ...TRANSIENT)) {
        // If the gate asks for new votes, the object has changed, and the same files might undo that.
        if (!failedWith(error, 'GOVERNANCE_VOTES_REQUIRED'))
          terminal.stderr('note: run the same command again to apply the remaining changes\n');
        throw error;
      }
      return undefined;
    }
  });
}

/** Throws CLI_KUBECTL, CLI_NOT_APPLIED. */
export async function sendSteps(
  terminal: Terminal,
  kube: KubeApi,
  steps: readonly Step[],
  onSent?: (request: PredictedRequest) => void,
): Promise<void> {
  for (const step of steps.toSorted((a, b) => rankOf(a.request) - rankOf(b.request))) {
    await send(terminal, kube, step);
    onSent?.(step.request);
    answer(terminal, `${titleOf(step)} applied`);
  }
}

/** Without a proposal, the author has not been asked yet. */
export async function confirmSteps(
  { terminal, context }: Session,
  steps: readonly Step[],
  options: { readonly yes?: boolean },
): Promise<void> {
  if (options.yes !== true) tell(terminal, ...steps.map(titleOf));
  for (const step of steps.filter(({ isRollback }) => isRollback))
    warn(terminal, `${titleOf(step)} rolls back a later approved change`);
  await confirm(terminal, options, `apply this in kube context ${context.name || '(none)'}`);
}

const titleOf = ({ attributes }: Step): string => changeTitle(attributes);

/** Plans again until no earlier request holds an approval. Throws CLI_NOT_APPLIED. */
export async function whenFree(terminal: Terminal, plan: () => Promise<readonly Step[]>): Promise<readonly Step[]> {
  return poll(terminal, HELD_POLL_MS, async ({ attempt }) => {
    const steps = await plan();
    const held = steps.find(({ isHeld }) => isHeld);
    if (held === undefined) return steps;
    const reason = `an earlier request has reserved the approval of ${inline(titleOf(held))}`;
    if ((attempt - 1) * HELD_POLL_MS >= HELD_WAIT_MS) throw new ChainError('CLI_NOT_APPLIED', { reason });
    if (attempt === 1) terminal.stderr(`note: ${reason}; waiting about 65 s until it is free\n`);
    return undefined;
  });
}

/** Namespaces and definitions before their objects, Pods after what admission reads for them, deletions last. A recreation stays together. */
function rankOf(request: PredictedRequest): number {
  const { operation, resource, recreates } = request;
  const isContainer = isDefinition(request.resource) || (resource.group === '' && resource.resource === 'namespaces');
  if (operation === 'DELETE' && recreates === undefined) return isContainer ? 4 : 3;
  if (isContainer) return 0;
  return resource.group === '' && resource.resource === 'pods' ? 2 : 1;
}

/** Throws CLI_KUBECTL, CLI_NOT_APPLIED. */
async function send(terminal: Terminal, kube: KubeApi, { request, attributes }: Step): Promise<void> {
  const { operation, resource, namespace, name, old } = request;
  const path = pathOf(resource, namespace, name);
  if (operation === 'DELETE') {
    await kube.run(['delete', `--raw=${path}`, '--filename=-'], JSON.stringify(optionsApproved(attributes, old)));
    return;
  }
  if (request.recreates !== undefined) await awaitDeletion(terminal, kube, request);
  await sendManifest(terminal, kube, request);
  if (
    isDefinition(request.resource) &&
    !(await pollUntil(terminal, ESTABLISHED_WAIT_MS, () => isEstablished(kube, path)))
  )
    throw new ChainError('CLI_NOT_APPLIED', { reason: `${resource.resource}/${name} is not established` });
}

/** Throws CLI_KUBECTL. */
async function sendManifest(terminal: Terminal, kube: KubeApi, request: PredictedRequest): Promise<void> {
  const { resource, name, manifest } = request;
  if (manifest === undefined)
    throw new Error(`${resource.resource}/${name} was predicted for another tool than kubectl`);
  await migrateOwnership(kube, request);
  const warnings = await kube.warnings([...manifest.command, '--filename=-'], canonicalText(manifest.object));
  // kubectl only warns if the second request of a migration is refused, and the chain records no repeated refusal.
  const refusal = warnings.find((line) => statusIn(line).deniedBy !== undefined);
  if (refusal !== undefined)
    throw new ChainError('CLI_KUBECTL', { command: 'apply', reason: refusal.replace(/^Warning: (.*?Error: )?/, '') });
  tell(terminal, ...warnings);
}

/** The object is already as the files say, so a refused annotation must not fail the command. Throws CLI_KUBECTL. */
async function sendOwnership(terminal: Terminal, kube: KubeApi, request: PredictedRequest): Promise<void> {
  try {
    await sendManifest(terminal, kube, request);
  } catch (error) {
    if (!failedWith(error, 'WEBHOOK_LAST_APPLIED_ALONE')) throw error;
    tell(
      terminal,
      `note: ${request.resource.resource}/${request.name} already matches your files, but only a deployer may update its last-applied-configuration. Until one applies the files, or the object changes, a later kubectl apply may keep a field that you remove`,
    );
  }
}

/** Throws CLI_NOT_APPLIED. */
export async function awaitDeletion(
  terminal: Terminal,
  kube: KubeApi,
  { resource, namespace, name }: PredictedRequest,
): Promise<void> {
  const isGone = async (): Promise<boolean> => !isTerminating(await kube.get(pathOf(resource, namespace, name)));
  if (!(await pollUntil(terminal, DELETION_WAIT_MS, isGone, POLL_MS)))
    throw new ChainError('CLI_NOT_APPLIED', { reason: `${resource.resource}/${name} is still terminating` });
}

/** Not by `kubectl wait`, which fails while the conditions of a new CustomResourceDefinition are null. */
async function isEstablished(kube: KubeApi, path: string): Promise<boolean> {
  const conditions = listAt(await kube.get(path), 'status', 'conditions');
  return conditions.some((one) => textAt(one, 'type') === 'Established' && textAt(one, 'status') === 'True');
}
