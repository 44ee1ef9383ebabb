import { join } from 'node:path';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { portsFrom } from '../node/objects/parts.ts';
import { DEFAULT_VALUES } from '../node/values.ts';
import { keysFolder, type HomeConfig } from '../../core/terminal/home.ts';

/** Four teams, so that one of them may be dishonest. Each has one node, and one member with the same name. */
export const organisations = ['dev', 'ops', 'security', 'audit'] as const;
export type Organisation = (typeof organisations)[number];

/** The current user belongs to the first one. */
export const [ownOrganisation] = organisations;

export const hooks: readonly { readonly name: string; readonly orgs: readonly Organisation[] }[] = [
  { name: 'a', orgs: ['dev', 'ops'] },
  { name: 'b', orgs: ['security', 'audit'] },
];

export const ports = portsFrom(DEFAULT_VALUES.port);
export const clusterName = 'trial';
/** The namespace that it creates and protects without --guard. */
export const DEMO_NAMESPACE = 'guarded';

/** Every object of a trial in the cluster has this label, with the chain's namespace as value. */
export const label = 'kubectl-chain.dev/trial';

/** A chain for testing: its names in the cluster and on this machine. */
export interface Trial {
  /** Namespace of the nodes. */
  readonly namespace: string;
  /** Name of the trusted chain, also used in the names of its keys. */
  readonly name: string;
  /** Directory on this machine with all files of the trial, except its members' keys and the files of every trusted chain. */
  readonly folder: string;
  readonly home: string;
}

export function trialIn(home: string, namespace: string): Trial {
  const name = namespace.replace(/^kubectl-chain-/, '');
  return { namespace, name, home, folder: join(home, 'trial', name) };
}

export const keyName = ({ name }: Trial, org: Organisation): string => `${name}-${org}`;

/** Keys of the members, each with its descriptor. */
export function keyFiles(trial: Trial): readonly string[] {
  return organisations.flatMap((org) =>
    ['pem', 'descriptor.json'].map((end) => join(keysFolder(trial.home), `${keyName(trial, org)}.${end}`)),
  );
}

/** URL of its API, with the name of the Service inside the cluster. */
export const apiUrl = ({ namespace }: Trial, org: Organisation): string =>
  `https://${org}.${namespace}.svc:${ports.api}`;

export const pinnedAs = ({ chains }: HomeConfig, { name }: Trial): HomeConfig['chains'][number] | undefined =>
  chains.find((chain) => chain.name === name);

export function refuse(problem: string, remedy: string): never {
  throw new ChainError('CLI_TRIAL', { problem, remedy });
}
