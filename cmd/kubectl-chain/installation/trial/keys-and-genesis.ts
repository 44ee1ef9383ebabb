import { mkdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { stringify } from 'yaml';
import { makeGenesis, writeGenesis } from '../../../../src/operate/genesis-command.ts';
import { keygen } from '../../../../src/operate/keygen.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import { writeMemberKey } from '../../keys/key-files.ts';
import { hookHost } from '../node/objects/parts.ts';
import { keysFolder, writePrivately } from '../../core/terminal/home.ts';
import { newHookPath } from '../node/objects/shared.ts';
import {
  apiUrl,
  clusterName,
  hooks,
  keyName,
  organisations,
  ownOrganisation,
  ports,
  type Organisation,
  type Trial,
} from './layout.ts';

const NODE_FILES = [
  ...['vote', 'tx', 'checkpoint'].map((key) => `keys/${key}.pem`),
  ...['peer', 'api', 'webhook'].flatMap((server) => [`tls/${server}.key`, `tls/${server}.crt`]),
];

export interface KeysAndGenesis {
  readonly genesisFile: string;
  /** Certificate authorities of the nodes' APIs. */
  readonly apiCaFile: string;
  /** Certificate authorities of their webhooks, PEM. */
  readonly webhookCa: string;
  /** Secret part of the webhooks' path. */
  readonly pathSecret: string;
  /** Keys and certificates of each organisation's node, by name. */
  readonly files: ReadonlyMap<Organisation, Readonly<Record<string, string>>>;
}

/**
 * Does for all four organisations what each would normally do itself: creates the keys of members and nodes, and the genesis. `addresses`: those of
 * the nodes' Services, so that the chain needs no DNS.
 */
export async function createKeysAndGenesis(
  trial: Trial,
  user: string,
  guarded: readonly string[],
  addresses: ReadonlyMap<string, string>,
): Promise<KeysAndGenesis> {
  await Promise.all(organisations.map((org) => makeKeys(trial, org, addresses.get(org) ?? '')));
  const planFile = join(trial.folder, 'plan.yaml');
  writePrivately(planFile, stringify(planOf(trial, user, guarded)));
  const descriptors = organisations.map((org) => join(trial.folder, org, 'descriptor.json'));
  const genesis = await makeGenesis(planFile, descriptors);
  const genesisFile = join(trial.folder, 'genesis.json');
  await writeGenesis(genesisFile, genesis);
  const read = (org: Organisation, file: string): string =>
    readFileSync(join(trial.folder, org, file), 'utf8').trimEnd() + '\n';
  const bundle = (file: string): string => organisations.map((org) => read(org, file)).join('');
  const apiCaFile = join(trial.folder, 'api-ca.crt');
  writePrivately(apiCaFile, bundle('tls/api-ca.crt'));
  const filesOf = (org: Organisation) =>
    Object.fromEntries(NODE_FILES.map((file) => [basename(file), read(org, file)]));
  const files = new Map(organisations.map((org) => [org, filesOf(org)]));
  return { genesisFile, apiCaFile, webhookCa: bundle('tls/webhook-ca.crt'), pathSecret: newHookPath(), files };
}

async function makeKeys(trial: Trial, org: Organisation, address: string): Promise<void> {
  const dir = join(trial.folder, org);
  const keyFile = join(keysFolder(trial.home), `${keyName(trial, org)}.pem`);
  writeMemberKey(keyFile, { name: org, org, roles: ['member', 'operator', 'auditor'] }, null);
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  const url = apiUrl(trial, org);
  await keygen({
    org: org as string as OrgId,
    dir,
    peerAddress: `${address.includes(':') ? `[${address}]` : address}:${ports.peer}`,
    apiUrl: url,
    hosts: [new URL(url).hostname, ...hooks.map(({ name }) => hookHost(name, trial.namespace))],
    memberFiles: [keyFile.replace(/\.pem$/, '.descriptor.json')],
    votesRequired: 1,
    passphrase: null,
  });
}

function planOf({ namespace }: Trial, user: string, guarded: readonly string[]): object {
  return {
    apiVersion: 'kubectl-chain.dev/v1alpha1',
    kind: 'GenesisPlan',
    chainName: namespace,
    created: new Date().toISOString(),
    clusters: [{ name: clusterName, hooks, observers: organisations, namespaces: guarded }],
    bindings: [{ cluster: clusterName, user, org: ownOrganisation, member: ownOrganisation }],
    policies: [
      {
        name: 'two-approvals',
        spec: {
          clusters: [clusterName],
          match: [
            {
              operations: ['CREATE', 'UPDATE', 'DELETE'],
              resources: [
                { group: 'apps', resource: 'deployments' },
                { group: 'apps', resource: 'deployments/scale' },
              ],
              namespaces: guarded,
            },
          ],
          require: { approvals: 2, excludeAuthor: 'org' },
          binding: 'result',
          deadlines: { voting: '24h', execution: '1h' },
        },
      },
    ],
    configPolicy: { rule: 'majority', delay: '0s', voting: '24h' },
  };
}
