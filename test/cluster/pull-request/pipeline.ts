import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { kubeconfigOf } from '../../../cmd/kubectl-chain/installation/founding/host-node.ts';
import { writeMemberKey } from '../../../cmd/kubectl-chain/keys/key-files.ts';
import { succeeded } from '../../../tools/playground/run-command.ts';
import { proposalIn } from '../harness/committee.ts';
import type { World } from '../harness/with-playground.ts';

/** A pipeline as the guide prepares it. Returns its secrets. */
export async function preparePipeline({ playground, committee }: World): Promise<Record<string, string>> {
  const kubectl = async (line: string) => succeeded([line], await playground.kubectl('alice', line.split(' '))).stdout;
  const key = join(playground.dir, 'ci.pem');
  writeMemberKey(key, { name: 'ci', org: 'acme', roles: ['proposer'] }, 'secret');
  const proposed = await playground.chain('alice', [
    'propose',
    'member',
    '-y',
    '-f',
    key.replace('pem', 'descriptor.json'),
  ]);
  await committee.approve(proposalIn(succeeded(['propose member'], proposed).stdout), ['alice', 'bob'], 'EXECUTED');
  await kubectl('create namespace ci');
  await kubectl('create serviceaccount deployer -n ci');
  const grant = () =>
    playground.kubectl(
      'alice',
      'create rolebinding ci -n shop --clusterrole edit --serviceaccount ci:deployer'.split(' '),
    );
  await committee.approve(proposalIn((await grant()).stderr), ['alice', 'bob']);
  succeeded(['grant'], await grant());
  const token = (await kubectl('create token deployer -n ci --duration 2h')).trim();
  const { apiServerUrl: server, caFile } = playground.cluster;
  return {
    CHAIN_KEY: readFileSync(key, 'utf8'),
    CHAIN_PASSPHRASE: 'secret',
    CHAIN_INVITATION: readFileSync(join(playground.dir, 'production.invitation.json'), 'utf8'),
    CHAIN_KUBECONFIG: stringify(
      kubeconfigOf({ server, caData: readFileSync(caFile, 'base64'), tlsServerName: '', token }),
    ),
  };
}
