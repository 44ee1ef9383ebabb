import { describe, expect, test } from 'vitest';
import { asAppliedBy } from '../../../../cmd/kubectl-chain/core/prediction/applied-by.ts';
import { generatorOf } from '../../../../cmd/kubectl-chain/core/prediction/generations.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const [OLD, NEW] = ['settings-5t6m5cfhdh', 'settings-2t5db24tb9'];

const applied = (tool: string, name: string, kind = 'ConfigMap'): JsonObject =>
  asAppliedBy(tool, [{ apiVersion: 'v1', kind, metadata: { name } }], 'shop')[0] as JsonObject;

describe.each(['argocd/web', 'flux/flux-system/web'])('what %s prunes', (tool) => {
  const generator = generatorOf(applied(tool, NEW));

  test('includes an earlier version of a generated ConfigMap', () => {
    expect(generator).toBeDefined();
    expect(generatorOf(applied(tool, OLD))).toBe(generator);
  });

  test.each([
    ['of another application', applied(`${tool}-2`, OLD)],
    ['of another generator', applied(tool, `db-${OLD}`)],
    ['without a hash', applied(tool, 'settings')],
    ['whose suffix is a word', applied(tool, 'settings-production')],
    ['of another kind', applied(tool, OLD, 'Service')],
    ['of another tool', applied('opentofu', OLD)],
  ])('includes no object %s', (_what, object) => {
    expect(generatorOf(object)).not.toBe(generator);
  });
});

test('a copy of an object of Argo CD belongs to no generator', () => {
  const { metadata, ...original } = applied('argocd/web', NEW);
  expect(generatorOf({ ...original, metadata: { ...(metadata as JsonObject), name: OLD } })).toBeUndefined();
});
