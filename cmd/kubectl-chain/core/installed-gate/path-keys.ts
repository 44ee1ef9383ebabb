/** The keys in the gate's URLs, and whether the nodes accept them. `src/node/path-keys.ts` is the nodes' side. */
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import {
  at,
  fileSecretOf,
  keyFingerprint,
  keyOf,
  pathOf,
  REPLACED_KEY_GRACE_MS,
  singleEntry,
  textAt,
  withKey,
} from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { PathSecretStatus } from '../../../../src/types/path-secret.ts';
import { nodeStatuses } from '../chain/committee-nodes.ts';
import { flag, orNull, text, texts } from '../chain/lenient-schemas.ts';
import { everyStatus } from '../chain/replica-statuses.ts';
import type { Session } from '../chain/session.ts';
import { poll } from '../terminal/poll.ts';
import { inline } from '../../../../src/text/terminal.ts';
import { entriesOf, entryOf } from '../../../../src/review/cluster/configurations.ts';
import { isOwnEntry } from './gate-update.ts';

const KEY_BYTES = 20;
const POLL_MS = 500;
/** A node whose watch was interrupted tries again within ten seconds. */
const NOTICE_MAX_MS = 20_000;

/** The key for each secret from a node's file. */
export type Keys = ReadonlyMap<string, string>;

export const keysIn = (urls: readonly string[]): Keys =>
  new Map(urls.filter((url) => fileSecretOf(url) !== '').map((url) => [fileSecretOf(url), keyOf(url)]));

export const installedKeys = (gate: JsonObject | undefined): Keys =>
  keysIn(entriesOf(gate).filter(isOwnEntry).map(singleEntry).map(pathOf));

export const newKeys = (former: Keys): Keys =>
  new Map([...former.keys()].map((secret) => [secret, randomBytes(KEY_BYTES).toString('hex')]));

export function replacesKey(before: JsonObject, after: JsonObject): boolean {
  const keys = installedKeys(after);
  return [...installedKeys(before)].some(([secret, key]) => (keys.get(secret) ?? key) !== key);
}

export const keyed = (url: string, keys: Keys): string => withKey(url, keys.get(fileSecretOf(url)) ?? '');

/** Whether the API server shows a secret of this gate to a user whose write fails closed. */
export const showsSecret = (gate: JsonObject | undefined): boolean =>
  entriesOf(gate).some(
    (entry) => isOwnEntry(entry) && entry['failurePolicy'] === 'Fail' && fileSecretOf(pathOf(entry)) !== '',
  );

const statusSchema = orNull(
  z.object({ followsGate: flag(false), problem: text, accepted: texts, isShown: flag(false), mayBeKnown: flag(false) }),
);

/** What a node says about its secret path, without proof. */
export interface SecretReport extends PathSecretStatus {
  readonly org: string;
  /** For messages. */
  readonly node: string;
  readonly cluster: string;
  readonly hook: string;
}

/** Nodes with mutual TLS report nothing. */
export function secretReportsIn(statuses: readonly JsonObject[]): readonly SecretReport[] {
  return statuses.flatMap((status) => {
    const report = statusSchema.parse(at(status, 'cluster', 'pathSecret'));
    if (report === null) return [];
    const [org, replica] = [textAt(status, 'org'), at(status, 'replica', 'number')];
    const node = typeof replica === 'number' ? `replica ${replica} of ${org}` : `the node of ${org}`;
    const [cluster, hook] = [textAt(status, 'cluster', 'name'), textAt(status, 'cluster', 'hook')];
    return [{ ...report, org, node, cluster, hook }];
  });
}

export async function secretReports(session: Session, { name }: ClusterRecord): Promise<readonly SecretReport[]> {
  return secretReportsIn(everyStatus(await nodeStatuses(session))).filter(({ cluster }) => cluster === name);
}

/** Undefined if the gate has no secret path for this webhook. */
function fingerprintIn(gate: JsonObject | undefined, hook: string): string | undefined {
  const path = pathOf(entryOf(gate, hook) ?? {});
  return fileSecretOf(path) === '' ? undefined : keyFingerprint(keyOf(path), nativeBackend.sha256);
}

/** The nodes that would refuse the calls of this gate. */
export const refusing = (reports: readonly SecretReport[], gate: JsonObject): readonly SecretReport[] =>
  reports.filter(({ hook, accepted }) => {
    const wanted = fingerprintIn(gate, hook);
    return wanted !== undefined && !accepted.includes(wanted);
  });

/** Nodes learn a new key from the probe. One that is down reads the gate before it answers again. Throws CLI_INSTALL. */
export async function untilAccepted(session: Session, record: ClusterRecord, gate: JsonObject): Promise<void> {
  const [late] = await lateNodes(session, record, NOTICE_MAX_MS, (reports) => refusing(reports, gate));
  if (late !== undefined)
    throw new ChainError('CLI_INSTALL', {
      problem: inline(
        `${late.node} would refuse the new address of webhook ${late.hook}: ${late.problem || 'it has not seen the new address yet'}`,
      ),
      remedy:
        'The gate was not changed. Each node of a webhook must be able to watch the webhook configurations of this cluster, and its webhook.pathSecretFile must contain the secret in that address. See `kubectl chain status`, then run this command again.',
    });
}

/** Returns once the nodes refuse every secret that this gate lacks. Throws CLI_INSTALL. */
export async function untilRefused(session: Session, record: ClusterRecord, gate: JsonObject): Promise<void> {
  const isOther = (hook: string, key: string): boolean => key !== (fingerprintIn(gate, hook) ?? key);
  session.terminal.stderr(`waiting ${REPLACED_KEY_GRACE_MS / 1_000} s, until the nodes refuse the old secret\n`);
  const [late] = await lateNodes(session, record, REPLACED_KEY_GRACE_MS + NOTICE_MAX_MS, (reports) =>
    reports.filter(({ hook, accepted }) => accepted.some((key) => isOther(hook, key))),
  );
  if (late !== undefined)
    throw new ChainError('CLI_INSTALL', {
      problem: inline(
        `the gate has a new secret, but ${late.node} still accepts another one: ${late.problem || 'another webhook configuration still contains that secret'}`,
      ),
      remedy:
        'See `kubectl chain status`. Delete any copy of the gate, and any kubectl-chain-probe-*, that `kubectl get validatingwebhookconfigurations` shows.',
    });
}

function lateNodes(
  session: Session,
  record: ClusterRecord,
  timeoutMs: number,
  late: (reports: readonly SecretReport[]) => readonly SecretReport[],
): Promise<readonly SecretReport[]> {
  return poll(session.terminal, POLL_MS, async ({ elapsedMs }) => {
    const found = late(await secretReports(session, record));
    return found.length === 0 || elapsedMs() > timeoutMs ? found : undefined;
  });
}
