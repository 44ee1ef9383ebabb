/**
 * Carries scheduled backups out of the cluster, with rclone. It runs in pods of its own: as a sidecar, it would get the observer's token, and an image that
 * cannot be pulled would take the gate down.
 */
import { BACKUP_AUDIENCE } from '../../../../../src/client/backup-job.ts';
import { archiveSuffix } from '../../../../../src/files/archive-names.ts';
import { valueAt, type NodeSpec, type NodeValues } from '../values.ts';
import {
  containerSettings,
  metadataOf,
  nonEmpty,
  podSecurity,
  portsFrom,
  RESTRICTED,
  secretVolume,
  selectorOf,
  when,
  type KubeObject,
} from './parts.ts';

const RESOURCES = { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '512Mi' } };
const BACKUP_MOUNT = { name: 'backup', mountPath: '/backup' };
/** The shortest life that Kubernetes allows. */
const TOKEN_SECONDS = 600;

export const hasSchedule = ({ backup }: NodeValues): boolean => backup.claim !== '' || backup.upload.to !== '';

/** Replicas cannot share a volume, so a Job fetches their archives. */
export const hasBackupJob = (values: NodeValues): boolean => hasSchedule(values) && values.replicas > 1;

/** The setting `config`, and so a manual edit of `node.yaml`, overrides the others. */
export const recipientsOf = (values: NodeValues): readonly string[] =>
  (valueAt(values, ['config', 'backup', 'recipients']) as readonly string[] | undefined) ?? values.backup.recipients;

/** The user's claim, or else the one in which archives wait for their upload. */
export const backupClaimOf = ({ name, values }: NodeSpec): string => values.backup.claim || `${name}-backups`;

export function uploadObjects(node: NodeSpec): readonly KubeObject[] {
  const { backup, storage } = node.values;
  // It has another name than that of a single node, so scaling deletes the old pods. Even finished ones would hold the claim.
  if (hasBackupJob(node.values)) return [cronJob(node, 'backup', podForReplicas(node))];
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: metadataOf(node, backupClaimOf(node)),
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...nonEmpty({ storageClassName: storage.storageClassName }),
      resources: { requests: { storage: backup.upload.storageSize } },
    },
  };
  const upload = cronJob(node, 'upload', podBesideNode(node));
  return when<KubeObject>(backup.upload.to, ...when(backup.claim === '', claim), upload);
}

function cronJob(node: NodeSpec, suffix: string, pod: object): KubeObject {
  const { values } = node;
  const { imagePullSecrets, tolerations, backup } = values;
  const template = {
    metadata: { labels: { ...selectorOf(node), 'app.kubernetes.io/name': 'kubectl-chain-upload' } },
    spec: {
      restartPolicy: 'Never',
      serviceAccountName: backup.upload.serviceAccount,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: podSecurity(values),
      ...nonEmpty({ imagePullSecrets, tolerations }),
      ...pod,
    },
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: metadataOf(node, `${node.name}-${suffix}`),
    spec: {
      schedule: backup.upload.schedule,
      // A run that cannot start must not hold up those with corrected settings.
      concurrencyPolicy: 'Replace',
      successfulJobsHistoryLimit: 1,
      jobTemplate: { spec: { backoffLimit: 2, template } },
    },
  };
}

function rclone({ backup }: NodeValues, name: string, ...args: string[]): object {
  return {
    name,
    image: backup.upload.image,
    command: ['rclone', '--config=/etc/rclone/rclone.conf', ...args],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: RESTRICTED,
    resources: RESOURCES,
    volumeMounts: [BACKUP_MOUNT, ...when(backup.upload.secret, { name: 'rclone', mountPath: '/etc/rclone' })],
  };
}

function uploadContainer(values: NodeValues): object {
  // With recipients, earlier archives that are not encrypted stay in the cluster.
  const archives = `/${values.org}.*${archiveSuffix(recipientsOf(values))}`;
  const flags = ['--verbose', '--immutable', `--include=${archives}`];
  return rclone(values, 'upload', 'copy', ...flags, '--', '/backup', values.backup.upload.to);
}

const rcloneVolumes = ({ backup: { upload } }: NodeValues): readonly object[] =>
  when(upload.to && upload.secret, secretVolume('rclone', upload.secret));

function podBesideNode(node: NodeSpec): object {
  const { values } = node;
  const besideNode = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: selectorOf(node) } };
  return {
    // A ReadWriteOnce volume can be shared only on one machine.
    affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [besideNode] } },
    initContainers: [uploadContainer(values)],
    // The node warns if this file grows old.
    containers: [rclone(values, 'report', 'touch', '/backup/uploaded')],
    volumes: [{ name: 'backup', persistentVolumeClaim: { claimName: backupClaimOf(node) } }, ...rcloneVolumes(values)],
  };
}

/** Fetches an archive from any ready replica. rclone sees neither the token nor the node's settings. */
function podForReplicas({ name, namespace, values }: NodeSpec): object {
  const { backup, nodeSelector } = values;
  const url = `https://${name}.${namespace}.svc:${portsFrom(values.port).api}`;
  const step = (which: string): object => ({
    name: which,
    ...containerSettings(values, RESOURCES),
    args: ['backup-job', which, '--config=/config/node.yaml', `--url=${url}`, '--token-file=/token/token'],
    volumeMounts: [
      BACKUP_MOUNT,
      ...['config', 'token'].map((one) => ({ name: one, mountPath: `/${one}`, readOnly: true })),
    ],
  });
  const token = { audience: BACKUP_AUDIENCE, expirationSeconds: TOKEN_SECONDS, path: 'token' };
  const place = backup.claim === '' ? { emptyDir: {} } : { persistentVolumeClaim: { claimName: backup.claim } };
  const nodeAffinity = valueAt(values.affinity, ['nodeAffinity']) as object | undefined;
  return {
    // The archive has the node's keys, so it goes only to machines on which the node may run.
    ...nonEmpty({ nodeSelector, affinity: nonEmpty({ nodeAffinity: nodeAffinity ?? {} }) }),
    initContainers: [step('fetch'), ...when(backup.upload.to, uploadContainer(values))],
    containers: [step('report')],
    volumes: [
      { name: 'backup', ...place },
      { name: 'config', configMap: { name } },
      { name: 'token', projected: { sources: [{ serviceAccountToken: token }] } },
      ...rcloneVolumes(values),
    ],
  };
}
