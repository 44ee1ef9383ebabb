/** P1: by the recipes of the manual, a release of Flux or OpenTofu takes one round of votes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureBinaries } from '../../tools/control-plane/build.ts';
import { startPlayground } from '../../tools/playground/playground.ts';
import { flux } from '../cluster/gitops/flux.ts';
import { playPlans } from '../cluster/gitops/opentofu.ts';
import { playReleases } from '../cluster/gitops/story.ts';
import { Committee } from '../cluster/harness/committee.ts';

export async function soak(): Promise<Readonly<Record<string, number>>> {
  await ensureBinaries(['kustomize-controller']);
  const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-gitops-'));
  const playground = await startPlayground({ dir, failClosed: 'governed', controlPlane: 'full', steady: true });
  const world = { playground, committee: new Committee(playground) };
  try {
    await playPlans(world);
    await playReleases(world, flux);
    return { blocks: (await world.committee.head()).header.height };
  } finally {
    world.committee.close();
    await playground.stop();
    if (process.env['KEEP_PLAYGROUND'] === undefined) rmSync(dir, { recursive: true, force: true });
  }
}
