import { stringify } from 'yaml';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import type { FailClosed } from '../../../../src/types/chain.ts';

/** A name in YAML of any version: `no` and `42` need quotes. */
export const yamlName = (name: string): string => stringify(name, { compat: 'yaml-1.1' }).trimEnd();

/** A webhook, and the organisations whose nodes answer it. */
export interface HookGroup {
  readonly name: string;
  readonly orgs: readonly string[];
}

/** Disjoint groups of about the same size, one more than the number of possible liars, so that an honest group sees each change. */
export function hookGroups(orgs: readonly string[]): readonly HookGroup[] {
  const liars = faultyMax(orgs.length);
  const count = Math.min(orgs.length, Math.max(2, liars + 1));
  return Array.from({ length: count }, (_, i) => ({
    name: String.fromCharCode('a'.charCodeAt(0) + i),
    orgs: orgs.slice(Math.floor((i * orgs.length) / count), Math.floor(((i + 1) * orgs.length) / count)),
  }));
}

/** The initial GenesisPlan, as in docs/install/manual.md. */
export function committeePlan(
  orgs: readonly string[],
  created: string,
  failClosed: FailClosed = 'governed',
  chainNamespace = 'chain',
): string {
  const [first = '', second = first] = orgs;
  return `apiVersion: kubectl-chain.dev/v1alpha1
kind: GenesisPlan
chainName: production
appVersion: ${APP_VERSION_NEWEST}                     # version of the chain rules (default: the newest)
created: ${created}      # any time; all organisations must use the same
clusters:
  - name: main
    # Every change needs a confirmation from one organisation of each webhook. With four organisations or more, one of them may be dishonest.
    hooks:
${hookGroups(orgs)
  .map(({ name, orgs: group }) => `      - {name: ${yamlName(name)}, orgs: [${group.map(yamlName).join(', ')}]}\n`)
  .join('')}    observers: [${orgs.map(yamlName).join(', ')}]
    # While the chain is down, \`governed\` refuses writes that a policy could match. \`all\` refuses every write: use it with four or more nodes outside the cluster, and with the store.
    failClosed: ${failClosed}
    chainNamespace: ${yamlName(chainNamespace)}          # namespace of the nodes' pods and of the observers' test requests
bindings: [                        # the member responsible for a Kubernetes user; without \`member\`: a service account of that organisation
  # {cluster: main, user: alice@${first}.example, org: ${yamlName(first)}, member: alice},
  # {cluster: main, user: "system:serviceaccount:ci:deployer", org: ${yamlName(second)}},
]
policies: []                       # as in ChangePolicy: {name, spec}
configPolicy:                      # votes that a change of the chain configuration needs
  rule: majority                   # or two-thirds, all
  delay: 0s                        # wait after the last vote before the change takes effect
  voting: 168h
`;
}
