import { dirname } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { TIERS, type Tier } from './tiers.ts';

interface Options {
  readonly fileParallelism?: boolean;
  readonly isolate?: boolean;
  readonly experimental?: { readonly viteModuleRunner: boolean; readonly nodeLoader: boolean };
}

/**
 * For tests that mostly compute. The files of a worker share its modules, which halves the processor time of short tests. Node.js loads them itself, as
 * in production, because Vite's runner makes each use of an imported name a call. So `vi.mock` does not work there.
 */
const computing: Options = { isolate: false, experimental: { viteModuleRunner: false, nodeLoader: false } };

const tier = (name: Tier, testTimeoutMs: number, options: Options = {}) => ({
  extends: true as const,
  test: {
    name,
    include: TIERS[name].map((folder) => `test/${folder}/**/*.test.ts`),
    testTimeout: testTimeoutMs,
    hookTimeout: testTimeoutMs,
    ...options,
  },
});

/** Vitest starts large files first, because they take longest. These take long although they are small. */
const longFiles =
  /\/(?:approvals|bypass|commands|founding|govern|helm|night|nodes|operations|outage|peers|processes|trial|tutorial|year|zones)\.test\.ts$/;

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const byProject = Map.groupBy(await super.sort(files), ({ project }) => project.name);
    const isLong = ({ moduleId, project }: TestSpecification): number =>
      Number(project.config.isolate && longFiles.test(moduleId));
    return [...byProject.values()].flat().toSorted((a, b) => isLong(b) - isLong(a));
  }
}

export default defineConfig({
  root: dirname(import.meta.dirname),
  test: {
    expect: { requireAssertions: true, poll: { timeout: 30_000 } },
    // The summary at the end repeats only the first line of a failure, which must show a command's error output.
    chaiConfig: { truncateThreshold: 1_000 },
    setupFiles: ['test/setup.ts'],
    pool: 'forks',
    maxWorkers: 2,
    passWithNoTests: false,
    sequence: { sequencer: LongestFirst },
    // Real API servers and real processes need minutes on two cores. A unit test that needs them is in the wrong tier.
    projects: [
      tier('unit', 60_000, computing),
      tier('sim', 900_000, computing),
      tier('fault', 300_000, { fileParallelism: false }),
      tier('cluster', 400_000, { fileParallelism: false }),
      tier('install', 900_000, { fileParallelism: false }),
      tier('cli', 300_000, { fileParallelism: false }),
      tier('released', 300_000, { ...computing, fileParallelism: false }),
      tier('smoke', 300_000, { fileParallelism: false }),
    ],
  },
});
