import { join } from 'node:path';
import { replicaId } from '../../src/governance/replicas.ts';

/** Absolute paths of everything below the directory of a playground. `dir` is absolute. */
export function playgroundLayout(dir: string) {
  const orgDir = (org: string) => join(dir, 'orgs', org);
  return {
    dir,
    /** For other processes: the documented interface. */
    envFile: join(dir, 'env.json'),
    /** For the playground itself: the processes it started, and how. */
    stateFile: join(dir, 'playground.json'),
    lockFile: join(dir, 'playground.lock'),
    startLockFile: join(dir, 'start.lock'),
    clusterDir: join(dir, 'cluster'),
    /** The staticManifestsDir of the API server. */
    staticDir: join(dir, 'static'),
    /** Opens the key of every member. These keys protect nothing, because one person acts for all members. */
    passphraseFile: join(dir, 'passphrase'),
    planFile: join(dir, 'genesis-plan.yaml'),
    binDir: join(dir, 'bin'),
    plugin: join(dir, 'bin', 'kubectl-chain'),
    /** Link to the compiled binaries. */
    programsDir: join(dir, 'programs'),
    chainNode: join(dir, 'programs', 'chain-node', 'chain-node.mjs'),
    kubectlChain: join(dir, 'programs', 'kubectl-chain', 'kubectl-chain.mjs'),
    chainHome: join(dir, 'chain'),
    apiCaFile: join(dir, 'api-ca.pem'),
    hookConfig: (hook: string) => join(dir, 'hooks', `${hook}.json`),
    hookLog: (hook: string) => join(dir, 'hooks', `${hook}.log`),
    /** Authorities of the webhooks of all nodes: the API server accepts any of them. */
    webhookCaFile: join(dir, 'hooks', 'ca.pem'),
    hooksDir: join(dir, 'hooks'),
    page: {
      dir: join(dir, 'page'),
      key: join(dir, 'page', 'page.pem'),
      descriptor: join(dir, 'page', 'page.descriptor.json'),
      config: join(dir, 'page', 'page.yaml'),
      log: join(dir, 'page', 'page.log'),
    },
    orgsDir: join(dir, 'orgs'),
    /** Only for its own organisation; others get `descriptor.json`. */
    org: (org: string) => {
      const folder = orgDir(org);
      return {
        dir: folder,
        membersDir: join(folder, 'members'),
        memberKey: (member: string) => join(folder, 'members', `${member}.pem`),
        memberDescriptor: (member: string) => join(folder, 'members', `${member}.descriptor.json`),
        nodeDir: join(folder, 'node'),
        descriptor: join(folder, 'node', 'descriptor.json'),
        genesis: join(folder, 'genesis.json'),
        config: join(folder, 'node.yaml'),
        dataDir: join(folder, 'data'),
        observerKubeconfig: join(folder, 'observer.kubeconfig'),
        hookPath: join(folder, 'hook-path'),
        log: join(folder, 'node.log'),
      };
    },
  };
}

export type PlaygroundLayout = ReturnType<typeof playgroundLayout>;

/** The files that each replica has for itself. All others are those of its organisation. */
export const filesOf = (
  layout: PlaygroundLayout,
  { org, replica = 0 }: { readonly org: string; readonly replica?: number },
): Record<'dir' | 'config' | 'dataDir' | 'log', string> => layout.org(replicaId(org, replica));
