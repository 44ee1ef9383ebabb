import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import type { Requester, Sources } from '../../../../src/review/sources.ts';
import { ownKeyIds } from '../chain/own-keys.ts';
import { clusterNameOf, sessionInCluster, withClusterContext, type Session } from '../chain/session.ts';
import { KubeApi } from '../cluster/kube-api.ts';

/** What a review reads in this session: the chain, the contents with the user's key, and the clusters of the kubeconfig. */
export function sourcesOf(session: Session, requester?: Requester | Sources['requester']): Sources {
  const { reader, nowMs, validators } = session;
  let asked: ReturnType<Sources['requester']> | undefined;
  return {
    reader,
    nowMs,
    validators,
    requester: () => (asked ??= typeof requester === 'function' ? requester() : Promise.resolve(requester)),
    clusters: {
      current: () => clusterNameOf(withClusterContext(session)).catch(orUndefined),
      open: (name) => openCluster(session, name),
    },
    ownKeyIds: () => ownKeyIds(session.terminal),
  };
}

function openCluster(session: Session, name: string | undefined): KubeApi | undefined {
  const isOther = name !== undefined && (session.options.clusterName ?? name) !== name;
  const { terminal, options, context } = isOther ? sessionInCluster(session, name) : withClusterContext(session, name);
  // Without a server, kubectl would call a default address.
  if ((options.server ?? context.server) === '') return undefined;
  return new KubeApi(terminal, { requestTimeout: '10s', ...options });
}
