import { someOf } from '../../../../src/codec/english.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import { migrateOwnership } from '../../core/prediction/server-side-migration.ts';
import { tell, warn } from '../../core/terminal/tell.ts';

/** Before the author confirms, because `migrateInAdvance` writes to the cluster. */
export function announceMigrations({ session, requests }: ClusterRequests): void {
  const titles = requests.flatMap(({ migration, resource, name }) =>
    migration ? [`${resource.resource}/${name}`] : [],
  );
  if (titles.length > 0)
    tell(
      session.terminal,
      `note: ${someOf([...new Set(titles)])}: this is the first server-side apply. Proposing it transfers the fields to the new field manager right away, without changing any value. Otherwise kubectl would first write an intermediate state that nobody has approved`,
    );
}

/** Prepares proposed objects for the author's own `kubectl apply --server-side`. A failure is only a warning, because the proposal is open by now. */
export async function migrateInAdvance({ session: { terminal, options }, requests }: ClusterRequests): Promise<void> {
  const kube = new KubeApi(terminal, options);
  for (const request of requests) {
    try {
      await migrateOwnership(kube, request);
    } catch (error) {
      if (!isChainError(error, 'CLI_KUBECTL')) throw error;
      const [title, reason] = [`${request.resource.resource}/${request.name}`, error.payload.reason];
      warn(
        terminal,
        `${title} could not be migrated from client-side apply, so the gate will refuse kubectl apply --server-side. Run this command again, or run it with --apply. The cause: ${reason}`,
      );
    }
  }
}
