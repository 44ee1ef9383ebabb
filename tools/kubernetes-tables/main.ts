/** Writes what signers of the store know of Kubernetes' releases. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../playground/paths.ts';
import { bootstrapTable } from './bootstrap.ts';
import { fieldTypesTable } from './field-types.ts';

/** One of each supported minor version, oldest first. */
const SOURCES = ['1.30.14', '1.31.14', '1.32.13', '1.33.13', '1.34.4', '1.35.12', '1.36.8', '1.37.3'];

function download(version: string): string {
  const args = ['mod', 'download', '-json', `k8s.io/kubernetes@v${version}`];
  return (JSON.parse(execFileSync('go', args, { cwd: tmpdir(), encoding: 'utf8' })) as { Dir: string }).Dir;
}

/** One entry a line, so that a diff shows what a release changes. */
function write(name: string, table: Readonly<Record<string, unknown>>): void {
  const lines = Object.keys(table)
    .sort()
    .map((key) => `${JSON.stringify(key)}: ${JSON.stringify(table[key])}`);
  writeFileSync(join(ROOT, 'src/etcd/admission/tables', name), `{\n${lines.join(',\n')}\n}\n`);
}

const sources = SOURCES.map(download);
write('field-types.json', fieldTypesTable(sources));
write('bootstrap.json', await bootstrapTable(sources));
