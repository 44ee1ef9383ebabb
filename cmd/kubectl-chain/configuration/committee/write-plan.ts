import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { LABEL_PATTERN } from '../../../../src/schema/scalars.ts';
import type { FailClosed } from '../../../../src/types/chain.ts';
import { committeePlan, hookGroups, yamlName } from './genesis-plan.ts';
import { homeFolder, keysFolder } from '../../core/terminal/home.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

interface PlanOptions {
  readonly dir: string;
  /** A plan does not say where the nodes run, so the default is the mode that cannot lock a cluster. */
  readonly failClosed?: FailClosed;
  readonly chainNamespace: string;
}

/** Writes the initial files of a committee: the plan for all organisations, and the values of the chart for each. Never overwrites a file. */
export async function writePlan(
  terminal: Terminal,
  orgs: readonly string[],
  { dir, failClosed = 'governed', chainNamespace }: PlanOptions,
): Promise<void> {
  const wrong = orgs.find((org, i) => !LABEL_PATTERN.test(org) || orgs.indexOf(org) !== i);
  if (wrong !== undefined) throw usageError(`organisation ${wrong}: must be an RFC 1123 label, and listed once`);
  const planFile = join(dir, 'plan.yaml');
  const created = `${new Date(terminal.nowMs()).toISOString().slice(0, 19)}Z`;
  const hookOf = (org: string): string => hookGroups(orgs).find((group) => group.orgs.includes(org))?.name ?? '';
  const files = new Map([
    [planFile, committeePlan(orgs, created, failClosed, chainNamespace)],
    ...orgs.map((org) => [join(dir, `${org}.values.yaml`), valuesOf(org, hookOf(org))] as const),
  ]);
  const taken = [...files.keys()].find((file) => existsSync(file));
  if (taken !== undefined)
    throw new ChainError('CLI_FILE', { file: taken, reason: 'the file already exists; nothing was overwritten' });
  try {
    mkdirSync(dir, { recursive: true });
    for (const [file, text] of files) writeFileSync(file, text, { flag: 'wx' });
  } catch (cause) {
    throw new ChainError('CLI_FILE', { file: dir, reason: (cause as Error).message }, { cause });
  }
  const [org = ''] = orgs;
  terminal.stdout(`${[...files.keys()].join('\n')}\n`);
  terminal.stderr(`
The plan has failClosed: ${failClosed} (--fail-closed). Use \`all\` only with four or more nodes outside the cluster: it would block the writes that bring a node's pod back.
Edit ${planFile} and agree on it with all organisations. Then each organisation runs these commands (shown for ${org}):
  kubectl chain keys generate NAME --org ${org}
  helm install ${org} CHART -n ${chainNamespace} --create-namespace -f ${join(dir, `${org}.values.yaml`)} --set-file members.NAME=${join(keysFolder(homeFolder(terminal.env)), 'NAME.descriptor.json')}
The chart then prints the next steps. For a node outside Kubernetes, see docs/install/manual.md.
To set up with five commands and no file to edit, see docs/install/several-companies.md.
`);
}

const valuesOf = (
  org: string,
  hook: string,
): string => `# Helm values for the node of ${org}; see values.yaml of the chart for all values.
org: ${yamlName(org)}
cluster:
  name: main                       # name of the cluster in the plan
  hook: ${yamlName(hook)}                          # webhook of ${org} in the plan
`;
