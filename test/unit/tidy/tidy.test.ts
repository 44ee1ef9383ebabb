import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  badNames,
  bypassesApiStatus,
  bypassesBasis,
  bypassesInterface,
  bypassesOrdering,
  bypassesRenderers,
  crowdedFolders,
  modulesUsedBy,
  importsOf,
  impurities,
  leftovers,
  tableOutOfOrder,
  wrongImports,
} from './rules.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const tracked = execFileSync('git', ['ls-files'], { cwd: root, encoding: 'utf8' })
  .split('\n')
  .filter((path) => path !== '' && existsSync(join(root, path)));
const sources = tracked.filter((path) => /\.(?:ts|mjs)$/.test(path));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const own = 'test/unit/tidy/';

describe('the house rules', () => {
  it('imports go only in the directions that the architecture allows', () => {
    expect(sources.flatMap((path) => wrongImports(path, read(path)))).toEqual([]);
  });

  it('only the composition root and the vote formats import Tendermint', () => {
    expect(sources.flatMap((path) => bypassesOrdering(path, read(path)))).toEqual([]);
  });

  it('readers of the log learn why a record was admitted from basisOf', () => {
    expect(sources.flatMap((path) => bypassesBasis(path, read(path)))).toEqual([]);
    expect(bypassesBasis('cmd/reader.ts', "code === 'GOVERNANCE_ACCESS'")).toHaveLength(1);
  });

  it("the plugin reads kubectl's error text in one place", () => {
    expect(sources.flatMap((path) => bypassesApiStatus(path, read(path)))).toEqual([]);
    expect(bypassesApiStatus('cmd/kubectl-chain/get.ts', "reason.includes('(Forbidden)')")).toHaveLength(1);
  });

  it('only the renderers escape and wrap what people read', () => {
    expect(sources.flatMap((path) => bypassesRenderers(path, read(path)))).toEqual([]);
    expect(bypassesRenderers('src/review/title.ts', 'visibleText(reason)')).toHaveLength(1);
  });

  it('folders do not import each other in a circle', () => {
    expect(tableOutOfOrder()).toEqual([]);
  });

  it('sources import only the public interface that a README names', () => {
    const product = sources
      .filter((path) => /^(?:src|webhook|cmd)\//.test(path))
      .map((path) => [path, read(path)] as const);
    const readmes = tracked.filter((path) => path.endsWith('/README.md')).map((path) => [path, read(path)] as const);
    const stating = readmes.filter(([, text]) => /public interface/i.test(text));
    expect(stating.filter(([, text]) => !/Public interface: `/.test(text)).map(([path]) => path)).toEqual([]);
    expect(stating.flatMap((readme) => product.flatMap((source) => bypassesInterface(...readme, ...source)))).toEqual(
      [],
    );
  });

  it.each(tracked.filter((path) => /^src\/modules\/[^/]+\/kinds\.ts$/.test(path)).map(dirname))(
    'the README of %s names exactly the modules that it uses',
    (folder) => {
      const own = sources.filter((path) => path.startsWith(`${folder}/`));
      const used = [...new Set(own.flatMap((path) => modulesUsedBy(path, read(path))))].toSorted();
      const list = used.length === 0 ? 'no other module' : used.map((name) => `\`${name}\``).join(', ');
      expect(read(`${folder}/README.md`)).toContain(`Uses ${list}.`);
    },
  );

  it('no folder has more than 30 files side by side', () => {
    expect(crowdedFolders(tracked.filter((path) => !path.endsWith('/README.md')))).toEqual([]);
  });

  it('the pure parts use no clock, randomness, timer, process or promise', () => {
    expect(sources.flatMap((path) => impurities(path, read(path)))).toEqual([]);
  });

  it('no file is called utils, helpers or common', () => {
    expect(tracked.flatMap(badNames)).toEqual([]);
  });

  it('no test is skipped, no task is left in comments, and nothing depends on one machine', () => {
    expect(sources.filter((path) => !path.startsWith(own)).flatMap((path) => leftovers(path, read(path)))).toEqual([]);
  });

  it('every folder of sources has a description', () => {
    const folders = new Set(
      sources
        .filter((path) => /^(?:src|webhook|cmd|test|tools)\//.test(path))
        .map((path) => path.split('/').slice(0, 2).join('/')),
    );
    const missing = [...folders]
      .map((folder) => (folder.endsWith('.ts') || folder.endsWith('.mjs') ? dirname(folder) : folder))
      .filter(
        (folder) =>
          !existsSync(join(root, folder, 'README.md')) && !['test', 'test/unit', 'cmd/kubectl-chain'].includes(folder),
      );
    expect([...new Set(missing)]).toEqual([]);
  });

  it('the lock file has no address of a registry', () => {
    expect(read('package-lock.json')).not.toMatch(/"resolved": *"http/);
  });
});

describe('each rule finds a planted violation', () => {
  it('finds imports of every form', () => {
    expect(
      importsOf("import { a } from './a.ts';\nexport * from './b.ts';\nawait import('./c.ts');\nimport './d.ts';"),
    ).toEqual(['./a.ts', './b.ts', './c.ts', './d.ts']);
  });

  it.each([
    ['src/node/node.ts', '../consensus/index.ts'],
    ['src/replica/components.ts', './tendermint/open.ts'],
    ['src/replica/host.ts', './tendermint/engine.ts'],
    ['src/operate/fsck.ts', '../codec/consensus-wal.ts'],
    ['cmd/chain-node.ts', '../src/types/consensus.ts'],
  ])('%s imports %s of Tendermint', (path, target) => {
    expect(bypassesOrdering(path, `import { x } from '${target}';`)).toHaveLength(1);
  });

  it('an import against the direction', () => {
    expect(wrongImports('src/consensus/x.ts', "import { openDatabase } from '../db/index.ts';")).toHaveLength(1);
    expect(wrongImports('src/unlisted/x.ts', "import { x } from '../db/index.ts';")).toHaveLength(1);
    expect(wrongImports('src/etcd/admission/x.ts', "import { x } from '../../observer/x.ts';")).toHaveLength(1);
    expect(wrongImports('cmd/kubectl-chain/x.ts', "import { x } from '../../src/replica/pool/x.ts';")).toHaveLength(1);
    expect(wrongImports('src/codec/x.ts', "import { readFileSync } from 'node:fs';")).toHaveLength(1);
    expect(wrongImports('src/replica/pool/x.ts', "import { x } from '../host.ts';")).toHaveLength(1);
    expect(wrongImports('webhook/steps/x.ts', "import { x } from '../ledger/admission.ts';")).toHaveLength(1);
    expect(
      wrongImports('cmd/kubectl-chain/audit.ts', "const n = await import('../../src/node/node.ts');"),
    ).toHaveLength(1);
    expect(
      wrongImports('cmd/kubectl-chain/core/output/x.ts', "import { x } from '../../audit/history/x.ts';"),
    ).toHaveLength(1);
    expect(wrongImports('cmd/kubectl-chain/core/output/x.ts', "import { x } from '../../program.ts';")).toHaveLength(1);
    expect(wrongImports('cmd/kubectl-chain/audit/history/x.ts', "import { x } from '../../core/output/x.ts';")).toEqual(
      [],
    );
    expect(wrongImports('src/ledger/x.ts', "import { toHex } from '../codec/index.ts';")).toEqual([]);
  });

  it('rules in the formats of a module, an import around a public interface, a crowded folder', () => {
    expect(wrongImports('src/modules/notary/formats.ts', "import { x } from './notarisation.ts';")).toHaveLength(1);
    const bypasses = (file: string) =>
      bypassesInterface('src/a/README.md', 'Public interface: `index.ts`.', 'src/b/x.ts', `import '../a/${file}';`);
    expect([bypasses('index.ts').length, bypasses('inner.ts').length]).toEqual([0, 1]);
    expect(crowdedFolders(Array.from({ length: 31 }, (_, i) => `src/a/${i}.ts`))).toHaveLength(1);
  });

  it.each([
    'export async function f() {}',
    'const now = Date.now();',
    'const r = Math.random();',
    'setTimeout(f, 1);',
    'process.exit(1);',
    'return new Promise(f);',
  ])('%s in a pure part', (code) => {
    expect(impurities('src/ledger/x.ts', code)).toHaveLength(1);
  });

  it('words in comments and messages do not count as code', () => {
    expect(impurities('src/ledger/x.ts', "// Date and async\nconst a = 'await the Date';")).toEqual([]);
  });

  it('a meaningless name, a skipped test, a task in a comment, a path of one machine', () => {
    expect(badNames('src/codec/utils.ts')).toHaveLength(1);
    expect(leftovers('test/x.test.ts', "it.skip('x')")).toHaveLength(1);
    expect(leftovers('src/x.ts', '// TODO later')).toHaveLength(1);
    expect(leftovers('src/x.ts', `const d = '${['', 'work', 'x'].join('/')}';`)).toHaveLength(1);
  });
});
