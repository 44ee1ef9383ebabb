import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { hostAndPort, nodeAgentsOf, readNodeConfig } from '../../../src/config/config.ts';
import { addressOf, isSafeAddress } from '../../../src/config/receiver.ts';

const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-config-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const good = `apiVersion: kubectl-chain.dev/v1alpha1
kind: NodeConfig
org: alpha
genesisFile: genesis.json
dataDir: data
keys: {vote: keys/vote.pem, tx: keys/tx.pem, checkpoint: keys/checkpoint.pem}
peer: {listen: "127.0.0.1:7000", key: tls/peer.key, certificate: tls/peer.crt}
api: {listen: "127.0.0.1:7001", key: tls/api.key, certificate: tls/api.crt}
webhook: {listen: "127.0.0.1:7002", key: tls/w.key, certificate: tls/w.crt, clientCa: ca.pem}
cluster: {name: main}
`;

function thrownBy(body: () => unknown): ChainError {
  try {
    body();
  } catch (error) {
    return error as ChainError;
  }
  throw new Error('it was accepted');
}

function failure(text: string): ChainError {
  const file = join(dir, 'node.yaml');
  writeFileSync(file, text);
  return thrownBy(() => readNodeConfig(file));
}

describe('the configuration of a node', () => {
  it('is read with paths relative to its own file', () => {
    const file = join(dir, 'good.yaml');
    writeFileSync(file, good);
    const config = readNodeConfig(file);
    expect(config.dataDir).toBe(join(dir, 'data'));
    expect(config.webhook?.clientCa).toBe(join(dir, 'ca.pem'));
    expect(config.log.level).toBe('info');
    expect(config.webhook?.nodeAgents).toBeUndefined();
    expect(config.catchUp).toEqual({ snapshotFromBlocks: 5_000 });
  });

  it('names the users that act as the kubelet, if there are any', () => {
    const file = join(dir, 'agents.yaml');
    writeFileSync(file, good.replace('clientCa: ca.pem', 'clientCa: ca.pem, nodeAgents: [kwok]'));
    expect(nodeAgentsOf(readNodeConfig(file))).toEqual(['kwok']);
    writeFileSync(file, good.replace(/^webhook:.*\n/m, '').replace(/^cluster: \{/m, '$&nodeAgents: [kwok], '));
    expect(nodeAgentsOf(readNodeConfig(file))).toEqual(['kwok']);
  });

  it.each([
    ['an unknown field', good.replace('dataDir: data', 'dataDir: data\ndataDirr: x'), { line: 6, field: 'dataDirr' }],
    [
      'an unknown nested field',
      good.replace('cluster: {name: main}', 'cluster: {name: main, colour: red}'),
      { line: 10, field: 'cluster.colour' },
    ],
    ['a value of another type', good.replace('org: alpha', 'org: 7'), { line: 3, field: 'org' }],
    ['an address without a port', good.replace('"127.0.0.1:7001"', '"127.0.0.1"'), { line: 8, field: 'api.listen' }],
    [
      'a webhook that nobody is authenticated at',
      good.replace(', clientCa: ca.pem', ''),
      { line: 9, field: 'webhook' },
    ],
    [
      'a node agent that could end the text of a match condition',
      good.replace('clientCa: ca.pem', `clientCa: ca.pem, nodeAgents: ["k'"]`),
      { line: 9, field: 'webhook.nodeAgents.0' },
    ],
    [
      'a receiver that is told over the network without TLS',
      `${good}notify:\n  - url: https://chat.example/hook\n  - url: http://chat.example/hook\n`,
      { line: 13, column: 5, field: 'notify.1.url' },
    ],
    [
      'a receiver with two addresses',
      `${good}notify:\n  - {url: https://chat.example/hook, urlFile: chat.url}\n`,
      { line: 12, column: 5, field: 'notify.0' },
    ],
    [
      'a cluster that is observed twice',
      `${good}observe:\n  - {name: depot, kubeconfig: a}\n  - {name: main, kubeconfig: a}\n`,
      { line: 13, field: 'observe.1.name' },
    ],
    [
      'a node that shall apply releases without an identity',
      good.replace('{name: main}', '{name: main, apply: true}'),
      { line: 10, field: 'cluster.apply' },
    ],
    ['a receiver without an address', `${good}notify: [{format: text}]\n`, { line: 11, field: 'notify.0' }],
    ['an unknown format', `${good}notify: [{urlFile: a, format: xml}]\n`, { line: 11, field: 'notify.0.format' }],
    ['a key given twice', good.replace('dataDir: data', 'dataDir: data\ndataDir: other'), { line: 6, field: '' }],
    ['broken YAML', good.replace('org: alpha', 'org: [alpha'), { field: '' }],
  ])('%s is refused with its line', (_what, text, place) => {
    const error = failure(text);
    expect(error.code).toBe('CONFIG_INVALID');
    expect(error.payload).toMatchObject(place);
    expect(error.message).toContain('node.yaml:');
  });

  it('may observe further clusters, each with its own kubeconfig', () => {
    const file = join(dir, 'observe.yaml');
    writeFileSync(file, `${good}observe: [{name: depot, kubeconfig: depot.kubeconfig, apply: true}]\n`);
    expect(readNodeConfig(file).observe).toEqual([
      { name: 'depot', kubeconfig: join(dir, 'depot.kubeconfig'), apply: true },
    ]);
  });

  it('has no receivers unless it names them, and finds their files', () => {
    const file = join(dir, 'notify.yaml');
    writeFileSync(file, good);
    expect(readNodeConfig(file).notify).toEqual([]);
    writeFileSync(file, `${good}notify: [{urlFile: chat.url, format: text}, {url: "http://127.0.0.1:8080/"}]\n`);
    expect(readNodeConfig(file).notify).toEqual([
      { urlFile: join(dir, 'chat.url'), format: 'text' },
      { url: 'http://127.0.0.1:8080/' },
    ]);
  });

  it('accepts only safe addresses of receivers, and never shows one', () => {
    const here = [
      'http://localhost:1/',
      'http://127.0.0.1/a',
      'http://[::1]:8080/',
      'https://chat.example/hook/S3cret',
    ];
    expect(here.filter((url) => !isSafeAddress(url))).toEqual([]);
    const other = [
      'http://chat.example/S3cret',
      'http://127.0.0.1.example/S3cret',
      'ftp://localhost/S3cret',
      'S3cret',
      '',
    ];
    expect(other.filter(isSafeAddress)).toEqual([]);
    const urlFile = join(dir, 'chat.url');
    for (const url of other) {
      writeFileSync(urlFile, `${url}\n`);
      const inFile = thrownBy(() => addressOf({ urlFile, format: 'text' }));
      expect(inFile.code).toBe('NODE_RECEIVER_UNUSABLE');
      const inline = failure(`${good}notify: [{url: "${url}"}]\n`);
      expect(`${inFile.message} ${JSON.stringify(inFile.payload)} ${inline.message}`).not.toContain('S3cret');
    }
    writeFileSync(urlFile, 'https://chat.example/hook\n');
    expect(addressOf({ urlFile, format: 'text' })).toEqual({ url: 'https://chat.example/hook' });
    expect(thrownBy(() => addressOf({ urlFile, format: 'text', caFile: urlFile })).code).toBe('NODE_RECEIVER_UNUSABLE');
  });

  it('names an unreadable file', () => {
    let error: unknown;
    try {
      readNodeConfig(join(dir, 'absent.yaml'));
    } catch (caught) {
      error = caught;
    }
    expect(error).toMatchObject({ code: 'CONFIG_UNREADABLE' });
  });

  it('splits addresses of both families', () => {
    expect(hostAndPort('[::1]:443')).toEqual({ host: '::1', port: 443 });
    expect(hostAndPort('node.alpha.example:8443')).toEqual({ host: 'node.alpha.example', port: 8443 });
  });
});
