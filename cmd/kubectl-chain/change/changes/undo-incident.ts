/** `propose change --undo breakglass/ID` and `--undo finding/ID`: the reverse of what their ratification shows. */
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { incidentsIn } from '../../../../src/modules/emergency/holders.ts';
import { breakGlassKey } from '../../../../src/modules/emergency/state-keys.ts';
import { FINDING_OBJECTS_MAX } from '../../../../src/schema/limits.ts';
import { readUses, storedWrites } from '../../../../src/review/ratification/break-glass-steps.ts';
import { findingById, findingNumber } from '../../../../src/review/ratification/findings.ts';
import { withAllWrites } from '../../../../src/review/ratification/all-writes.ts';
import { foundSteps } from '../../../../src/review/ratification/found-steps.ts';
import { incidentObjects, type IncidentObject } from '../../../../src/review/ratification/incident-objects.ts';
import type { Step } from '../../../../src/review/ratification/net-change.ts';
import { identityOf, type Identity } from '../../core/chain/identity.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import { evaluateOnState } from '../../../../src/review/chain/state-documents.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { warn } from '../../core/terminal/tell.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { retryOnConflict } from '../../core/prediction/predict-request.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { ApplyOptions, Prediction } from './author-apply/propose-and-apply.ts';
import { proposerOf } from './change-counter.ts';
import { wayBack } from './undo-object.ts';

export const isIncident = (word: string): boolean => /^(breakglass|findings?)\//.test(word);

/** The writes of a break-glass or a finding, and where it began in the log. */
interface Incident {
  readonly leaf: number;
  readonly steps: readonly Step[];
}

/** Warns of what it does not restore, and of later votes that it would undo. Throws CLI_USAGE, CLI_NOT_FOUND, CLI_NOTHING. */
export async function incidentPrediction(
  session: Session,
  words: readonly string[],
  options: ApplyOptions,
): Promise<Prediction> {
  const { terminal } = session;
  const identity = (await proposerOf(session, options)) ?? (await identityOf(session, options));
  const objects = await objectsOf(session, identity, words);
  const kube = new KubeApi(terminal, session.options);
  const by = { kube, user: await kube.whoAmI() };
  // --apply predicts again after the vote.
  const warned = new Set<string>();
  let isFirst = true;
  const predict = async () => {
    // Each prediction reads the cluster again.
    kube.readOnce();
    const requests: PredictedRequest[] = [];
    for (const object of objects) {
      const { request, warnings } = await retryOnConflict(kube, () => wayBack(by, object));
      if (request !== undefined) requests.push(request);
      for (const warning of warnings) {
        if (!warned.has(warning)) warn(terminal, warning);
        warned.add(warning);
      }
    }
    if (requests.length === 0 && (options.apply !== true || (isFirst && warned.size > 0)))
      throw new ChainError('CLI_NOTHING', { what: `${words.join(', ')} has left nothing that can be undone` });
    isFirst = false;
    return requests;
  };
  return { predict };
}

async function objectsOf(
  session: Session,
  identity: Identity,
  words: readonly string[],
): Promise<readonly IncidentObject[]> {
  const incidents: Incident[] = [];
  for (const word of new Set(words))
    incidents.push(await (word.startsWith('breakglass/') ? ofBreakGlass : ofFinding)(session, identity, word));
  const steps = incidents.toSorted((a, b) => a.leaf - b.leaf).flatMap((one) => one.steps);
  const here = await clusterNameOf(session);
  const other = steps.find(({ place }) => place.cluster !== here);
  if (other)
    throw usageError(`--undo: these changes were made in another cluster; use --cluster-name ${other.place.cluster}`);
  return incidentObjects(session, steps);
}

async function ofBreakGlass(session: Session, identity: Identity, word: string): Promise<Incident> {
  const glasses = await evaluateOnState(session.reader, (docs) =>
    (docs.get(KEY.orgs) ?? []).flatMap((org) => docs.get(breakGlassKey(org)) ?? []),
  );
  const found = glasses.flatMap(incidentsIn).find(({ id }) => word === `breakglass/${id}`);
  if (found === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `${word} among those that are not ratified` });
  return { leaf: found.id, steps: await storedWrites(session, await readUses(session, identity, found.uses)) };
}

async function ofFinding(session: Session, identity: Identity, word: string): Promise<Incident> {
  const finding = await findingById(session.reader, await clusterNameOf(session), findingNumber(word));
  if (finding.kind !== 'unattributed')
    throw usageError(
      `--undo ${word}: a finding of the kind ${finding.kind} has no content to restore; to see how to fix it, run: kubectl chain status`,
    );
  const whole = await withAllWrites(session, finding);
  if (whole === undefined)
    warn(session.terminal, `${word} lists only its first ${FINDING_OBJECTS_MAX} writes; later ones are not undone`);
  return { leaf: finding.openedLeaf, steps: await foundSteps(session, identity, whole ?? finding) };
}
