import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { invitationText } from '../../../cmd/kubectl-chain/installation/founding/exchange.ts';
import { openMemberDescriptor } from '../../../src/client/descriptor.ts';
import { descriptorLine } from '../../../src/config/files.ts';
import type { NotarisedFile } from '../../../src/modules/notary/types.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { mustRunPlugin } from '../../../tools/playground/run-plugin.ts';
import { TestBroker } from '../harness/broker.ts';
import { Committee } from '../harness/committee.ts';
import { Governing } from '../harness/governing.ts';

export const MEMBER = { org: 'alpha', name: 'broker', key: 'broker.pem', passphraseFile: 'passphrase' };

export let committee: Committee;
export let governing: Governing;
export let broker: TestBroker;

beforeAll(async () => {
  committee = await Committee.found();
  await committee.start(Object.fromEntries(committee.nodes.map(({ org }) => [org, { needsKeys: true }])));
  governing = new Governing(committee);
  const dir = join(committee.dir, 'broker');
  mkdirSync(dir);
  writeFileSync(join(dir, 'passphrase'), 'correct horse\n');
  const files = [`--out=${join(dir, 'broker.pem')}`, `--passphrase-file=${join(dir, 'passphrase')}`];
  await mustRunPlugin(['keys', 'generate', 'broker', '--org=alpha', '--role=none', ...files], {
    env: { KUBECTL_CHAIN_HOME: join(dir, 'home') },
  });
  const descriptor = join(dir, 'broker.descriptor.json');
  const { org, member } = openMemberDescriptor(descriptor, descriptorLine('descriptor', descriptor));
  await governing.decide([{ type: 'member-put', org, member, replaces: null }]);
  const descriptors = committee.nodes.map(({ files: { descriptor: file } }) => readFileSync(file, 'utf8'));
  writeFileSync(join(dir, 'descriptors.json'), descriptors.join(''));
  const genesis = readFileSync(committee.node('alpha').files.genesis, 'utf8');
  const invitation = {
    genesis,
    descriptors: descriptors.map((line) => line.trim()),
    namespace: 'chain',
    podsRewritten: false,
    secrets: {},
  };
  writeFileSync(join(dir, 'invitation.json'), invitationText(invitation));
  broker = await TestBroker.create(dir, {
    genesisFile: 'invitation.json',
    member: MEMBER,
    // A slow machine must not turn an answer into 503.
    nodes: { waitMs: '55s' },
  });
  await broker.start();
});

afterAll(async () => {
  await broker?.close();
  governing?.close();
  await committee?.close();
});

export const sha256 = (content: string | Buffer): Hash => createHash('sha256').update(content).digest('hex') as Hash;

/** The person of an organisation notarises this content, without the broker. */
export async function notariseAs(org: string, name: string, content: string): Promise<void> {
  await governing.act(org, { kind: 'notarisation', file: { name, sha256: sha256(content), size: content.length } });
}

/** The files in the log whose name has this part, oldest first, when the broker has nothing left to record. */
export async function loggedFiles(part: string): Promise<readonly NotarisedFile[]> {
  await broker.drained();
  await committee.agreed();
  const files: NotarisedFile[] = [];
  for (let before: number | null | undefined; before !== null;) {
    const query = { kind: 'notarisation', limit: '200', ...(before === undefined ? {} : { before: String(before) }) };
    const { records, next } = await governing.reader.records(query);
    for (const { payload } of records.map(({ transaction }) => transaction))
      if (payload.kind === 'notarisation' && payload.file.name.includes(part)) files.unshift(payload.file);
    before = next;
  }
  return files;
}

export const loggedNames = async (part: string): Promise<string[]> => (await loggedFiles(part)).map(({ name }) => name);
