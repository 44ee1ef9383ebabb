/**
 * Carries scheduled backups out of the cluster, with rclone. It runs in pods of its own: as a sidecar, it would get the observer's token, and an image that
 * cannot be pulled would take the gate down.
 */
import { valueAt, type NodeSpec, type NodeValues } from '../values.ts';
import {
  metadataOf,
  nonEmpty,
  podSecurity,
  RESTRICTED,
  secretVolume,
  selectorOf,
  when,
  type KubeObject,
} from './parts.ts';

const RESOURCES = { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '512Mi' } };

export const hasSchedule = ({ backup }: NodeValues): boolean => backup.claim !== '' || backup.upload.to !== '';

/** The setting `config`, and so a manual edit of `node.yaml`, overrides the others. */
export const recipientsOf = (values: NodeValues): readonly string[] =>
  (valueAt(values, ['config', 'backup', 'recipients']) as readonly string[] | undefined) ?? values.backup.recipients;

/** The user's claim, or else the one in which archives wait for their upload. */
export const backupClaimOf = ({ name, values }: NodeSpec): string => values.backup.claim || `${name}-backups`;

export function uploadObjects(node: NodeSpec): readonly KubeObject[] {
  const { backup, storage } = node.values;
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
  const cronJob = {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: metadataOf(node, `${node.name}-upload`),
    spec: {
      schedule: backup.upload.schedule,
      // A run that cannot start must not hold up those with corrected settings.
      concurrencyPolicy: 'Replace',
      successfulJobsHistoryLimit: 1,
      jobTemplate: { spec: { backoffLimit: 2, template: podTemplate(node) } },
    },
  };
  return when<KubeObject>(backup.upload.to, ...when(backup.claim === '', claim), cronJob);
}

function podTemplate(node: NodeSpec): object {
  const { values } = node;
  const { imagePullSecrets, tolerations, backup } = values;
  const { to, secret, image, serviceAccount } = backup.upload;
  const rclone = (name: string, ...args: string[]) => ({
    name,
    image,
    command: ['rclone', '--config=/etc/rclone/rclone.conf', ...args],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: RESTRICTED,
    resources: RESOURCES,
    volumeMounts: [
      { name: 'backup', mountPath: '/backup' },
      ...when(secret, { name: 'rclone', mountPath: '/etc/rclone' }),
    ],
  });
  // With recipients, earlier archives that are not encrypted stay in the cluster.
  const archives = `/${values.org}.*.tar.gz${recipientsOf(values).length > 0 ? '.age' : ''}`;
  const besideNode = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: selectorOf(node) } };
  return {
    metadata: { labels: { ...selectorOf(node), 'app.kubernetes.io/name': 'kubectl-chain-upload' } },
    spec: {
      restartPolicy: 'Never',
      serviceAccountName: serviceAccount,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: podSecurity(values),
      ...nonEmpty({ imagePullSecrets, tolerations }),
      // A ReadWriteOnce volume can be shared only on one machine.
      affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [besideNode] } },
      initContainers: [
        rclone('upload', 'copy', '--verbose', '--immutable', `--include=${archives}`, '--', '/backup', to),
      ],
      // The node warns if this file grows old.
      containers: [rclone('report', 'touch', '/backup/uploaded')],
      volumes: [
        { name: 'backup', persistentVolumeClaim: { claimName: backupClaimOf(node) } },
        ...when(secret, secretVolume('rclone', secret)),
      ],
    },
  };
}
