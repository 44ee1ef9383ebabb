import { plainText } from '../../text/sentence.ts';
import type { PolicySpec } from '../../governance/policy.ts';
import { holeLines, type HoleLines } from './hole-lines.ts';
import { coveredNamespaces } from './holes.ts';
import type { NamedSpec, Rules } from './requests.ts';

/**
 * The holes where one policy applies, or applied `before`. `policies` and `clusters` are those after the vote. A policy that only warns is judged as
 * if it were enforced, because people use that mode to try it out.
 */
export function reviewHoles(
  clusters: readonly Rules['cluster'][],
  policies: readonly NamedSpec[],
  name: string,
  before: PolicySpec | undefined,
): Record<keyof HoleLines, readonly string[]> {
  const after = policies.find((policy) => policy.name === name)?.spec;
  const own = after === undefined ? [] : [{ name, spec: enforced(after) }];
  const all = [...own, ...policies.filter((policy) => policy.name !== name)];
  const specs = [...own.map(({ spec }) => spec), ...(before === undefined ? [] : [before])];
  const found = clusters.map((cluster) => {
    const rules = { cluster, policies: all };
    const { warnings, notes } = holeLines(rules, coveredNamespaces(rules, specs));
    return { cluster: cluster.name, warnings: warnings.map(plainText), notes };
  });
  const merged = (kind: keyof HoleLines): readonly string[] =>
    [...new Set(found.flatMap((lines) => lines[kind]))].map((line) => {
      const where = found.filter((lines) => lines[kind].includes(line)).map(({ cluster }) => cluster);
      return where.length === clusters.length ? line : `cluster ${where.join(', ')}: ${line}`;
    });
  const prefix = after?.mode === 'warn' ? 'once enforced: ' : '';
  return { warnings: merged('warnings').map((line) => prefix + line), notes: merged('notes') };
}

const enforced = ({ mode: _mode, ...spec }: PolicySpec): PolicySpec => spec;
