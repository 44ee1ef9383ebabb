import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

it('a node loads no code of the store, and no gRPC, until it is configured for one', () => {
  const script = `
    import { writeFileSync } from 'node:fs';
    import { Session } from 'node:inspector';
    const [session, urls] = [new Session(), []];
    process.on('exit', () => writeFileSync(1, urls.filter((url) => /src|grpc/.test(url)).join('\\n')));
    session.connect();
    session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
    session.post('Debugger.enable');
    await import('./src/node/run.ts');
    process.argv = [process.argv[0], 'chain-node', 'start', '--help'];
    await import('./cmd/chain-node.ts');`;
  const cwd = join(import.meta.dirname, '..', '..', '..');
  const loaded = execFileSync(process.execPath, ['--input-type=module', '-e', script], { cwd, encoding: 'utf8' });
  expect(loaded).toContain('src/node/node.ts');
  expect(loaded.split('\n').filter((url) => /\/src\/etcd\/|\/@grpc\//.test(url))).toEqual([]);
});
