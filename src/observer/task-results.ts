import { randomBytes } from 'node:crypto';
import { textAt } from '../change/index.ts';
import type { KubeHttp } from '../kube/kube-http.ts';
import { toHex, utf8Encode } from '../codec/index.ts';
import { nativeBackend } from '../crypto/index.ts';
import { KEY } from '../execution/state-keys.ts';
import { taskKey, TASKS_KEY, type TaskPart } from '../modules/tasks/state-keys.ts';
import { isRevealed, resultCommitmentOf } from '../modules/tasks/task.ts';
import { keyMakerOf } from '../execution/active-config.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import { stateDocument } from '../replica/state-document.ts';
import type { NodeDatabase } from '../db/index.ts';
import type { ClusterId, Hash, LeafIndex, OrgId } from '../types/brand.ts';
import type { ChangeAttestation, ChangeAttributes } from '../types/change.ts';
import type { Turns } from './turns.ts';
import type { JsonObject } from '../types/json.ts';

const { sha256 } = nativeBackend;

interface Deps {
  readonly http: Pick<KubeHttp, 'get'>;
  readonly cluster: ClusterId;
  readonly org: OrgId;
  readonly turns?: Turns;
  readonly reader: Pick<LedgerReader, 'stateGet' | 'cluster' | 'use'>;
  readonly local: Pick<NodeDatabase['local'], 'json' | 'put' | 'delete'>;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly attestationAt: (leaf: LeafIndex) => ChangeAttestation | undefined;
  readonly keepBody: (hash: Hash, bytes: Uint8Array, orgs: readonly OrgId[]) => Promise<void>;
  readonly publishResult: (proposal: number, result: Hash, secret: Hash | null) => Promise<void>;
}

/** What a Job wrote, until all may see it. Its pod may be gone then. */
interface SealedResult {
  readonly text: string;
  readonly secret: Hash;
}

/** Reports what the Jobs of tasks wrote in this cluster, if this organisation is its reporter. Rejects if it cannot read the cluster. */
export async function reportTaskResults(deps: Deps): Promise<void> {
  const { cluster, org, reader, now } = deps;
  const ids = stateDocument(reader, TASKS_KEY) ?? [];
  const record = reader.cluster(cluster);
  if (ids.length === 0 || record === undefined) return;
  for (const id of ids) {
    const task = stateDocument(reader, taskKey(id));
    const part = task?.parts.find((one) => one.cluster === cluster);
    // Who has sealed a result shows it, also if the cluster has other webhooks by then.
    const speaker = part?.sealed?.org ?? keyMakerOf(record);
    if (task !== undefined && part !== undefined && speaker === org)
      await reportPart(deps, part, isRevealed(task, now()));
  }
}

/** First only the seal, so that no other node can copy the result instead of running the Job. */
async function reportPart(deps: Deps, { proposal, sealed, report }: TaskPart, isRevealTime: boolean): Promise<void> {
  const { org, reader, local, keepBody, publishResult } = deps;
  const name = `task/${proposal}`;
  const kept = local.json<SealedResult>(name);
  if (report !== undefined) return kept && local.delete(name);
  if (isRevealTime !== (sealed !== undefined)) return;
  if (deps.turns?.isDue(`${name} ${isRevealTime}`) === false) return;
  if (sealed === undefined) {
    const { text, secret } = kept ?? {
      text: await textOf(deps, proposal),
      secret: randomBytes(32).toString('hex') as Hash,
    };
    if (text === '') return;
    await local.put(name, utf8Encode(JSON.stringify({ text, secret } satisfies SealedResult)));
    return publishResult(proposal, resultCommitmentOf(sha256, { org, proposal, result: hashOf(text), secret }), null);
  }
  if (kept === undefined) return;
  const seal = resultCommitmentOf(sha256, { org, proposal, result: hashOf(kept.text), secret: kept.secret });
  // Another replica was faster, and only that one knows its secret.
  if (deps.turns?.isShared === true && seal !== sealed.seal) return;
  // All members may read what their Job computed.
  await keepBody(hashOf(kept.text), utf8Encode(kept.text), stateDocument(reader, KEY.orgs) ?? []);
  await publishResult(proposal, hashOf(kept.text), kept.secret);
}

const hashOf = (text: string): Hash => toHex(sha256(utf8Encode(text))) as Hash;

/** Empty while the Job of this proposal has not written anything. */
async function textOf({ http, reader, attestationAt }: Deps, proposal: number): Promise<string> {
  const use = reader.use(proposal, 0);
  const attributes = use === undefined ? undefined : attestationAt(use.decision)?.attributes;
  return attributes === undefined ? '' : terminationMessage(http, attributes);
}

/** The termination message of the first container in the pod of a Job that succeeded; empty if there is none. */
async function terminationMessage(http: Deps['http'], { namespace, name, uid }: ChangeAttributes): Promise<string> {
  const selector = `job-name%3D${encodeURIComponent(name)}`;
  const found = await http.get(`/api/v1/namespaces/${encodeURIComponent(namespace)}/pods?labelSelector=${selector}`);
  // Another Job may have had the same name.
  const pod = listAt(found, 'items').find(
    (one) =>
      textAt(one, 'status', 'phase') === 'Succeeded' &&
      listAt(one['metadata'], 'ownerReferences').some((owner) => owner['uid'] === uid),
  );
  const [first] = listAt(pod?.['spec'], 'containers');
  const status = listAt(pod?.['status'], 'containerStatuses').find((one) => one['name'] === first?.['name']);
  return textAt(status, 'state', 'terminated', 'message');
}

function listAt(value: unknown, key: string): readonly JsonObject[] {
  return ((value as JsonObject | undefined)?.[key] ?? []) as readonly JsonObject[];
}
