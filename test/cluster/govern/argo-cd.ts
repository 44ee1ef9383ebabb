import { describe, expect, test } from 'vitest';
import { argoCd } from '../gitops/argo-cd.ts';
import { playReleases } from '../gitops/story.ts';
import { world } from './shared-playground.ts';

describe('P1 Argo CD as a running controller, by the recipe of docs/guides/gitops.md', () => {
  test('a release with hooks and a generated ConfigMap, a rejected commit and its fix take one round each', async () => {
    await expect(playReleases(world, argoCd)).resolves.toBeUndefined();
  });
});
