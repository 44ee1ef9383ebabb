/** What somebody agrees to by founding or joining a chain. The founder writes all of it, so no free text of the file is shown. */
import { say } from '../../../../src/text/sentence.ts';
import { screen } from '../../../../src/text/terminal.ts';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { recoveryNamespaces } from '../../../../src/governance/zone.ts';
import { foundingCommittee, PARAMS_OF_NEW_CHAIN } from '../../../../src/operate/genesis-command.ts';
import type { ChainParams, ClusterRecord } from '../../../../src/types/chain.ts';
import { dateOf, when } from '../../../../src/review/configuration/change-review.ts';
import { exactDuration } from '../../../../src/text/durations.ts';
import { committeeText, describeCompany } from './company-terms.ts';
import type { Founder, Invitation, Terms } from './exchange.ts';
import { describeMode } from './gate-plan.ts';
import { peopleWarnings } from './people.ts';
import { policyText } from './policy-terms.ts';
import { weakeningsOf } from './weakenings.ts';

/** For a member of one company. `present`: the terms after all votes, if the node has proven them. */
export function describeBriefly({ genesis, content, fingerprint }: Invitation, present: Terms | undefined): string {
  const { chainName, createdMs } = genesis;
  const terms = present ?? { ...content, ...genesis };
  return [
    screen([
      present === undefined
        ? `Rules of ${chainName} on ${dateOf(createdMs).slice(0, 10)} (the node is unreachable, so later votes are not shown):`
        : `Current rules of ${chainName}:`,
    ]),
    terms.orgs.length === 1 ? describeCompany(terms) : describeTerms(terms),
    `fingerprint: ${fingerprint}\n`,
  ].join('');
}

export function describeInvitation({ genesis, hash, nodes, content, fingerprint }: Invitation): string {
  const all = nodes.map((node) => ({
    ...node,
    name: node.org,
    ...foundingCommittee(node.members, genesis.appVersion),
  }));
  const isFounder = (org: Founder): boolean => genesis.orgs.some(({ name }) => name === org.name);
  const later = all.filter((org) => !isFounder(org));
  return [
    screen([
      `chain ${genesis.chainName}, rules ${genesis.appVersion}, genesis ${hash}`,
      `  created ${dateOf(genesis.createdMs)}`,
      ...later.flatMap((org) => [
        ...orgLines(org),
        `    ${org.name} is NOT an initial organisation: it has no vote until the others admit it`,
      ]),
    ]),
    describeTerms({ ...content, ...genesis, orgs: all.filter(isFounder) }),
    ...when(later.length > 0, 'note: these are the initial settings of the chain; votes may have changed them since\n'),
    `fingerprint: ${fingerprint}\n`,
  ].join('');
}

export function describeTerms(terms: Terms): string {
  const { rule, delayMs, votingMs } = terms.configPolicy;
  return screen([
    ...terms.orgs.flatMap(orgLines),
    ...terms.clusters.flatMap(clusterLines),
    ...terms.policies.map((policy) => `  policy ${policy.name}: ${policyText(terms, policy)}`),
    ...Object.entries(terms.params)
      .filter(
        ([name, value]) => name in PARAMS_OF_NEW_CHAIN && value !== PARAMS_OF_NEW_CHAIN[name as keyof ChainParams],
      )
      .map(([name, value]) => `  parameter ${name}: ${value}, which is not the default`),
    ...when(
      terms.params.receipts === true,
      '  receipts are on, permanently: a change that no policy matches is admitted as soon as a quorum of nodes has it on disk, and appears in the log a moment later',
    ),
    `  changes to these settings need a vote (rule: ${rule}) within ${exactDuration(votingMs)}${delayMs === 0 ? '' : `, and take effect after ${exactDuration(delayMs)}`}`,
    'Weakenings:',
    ...weakeningsOf(terms).map((weakening) => `! ${weakening}`),
    ...when(
      [2, 3].includes(terms.orgs.length),
      'warning: with fewer than four organisations, the chain halts while one node is down',
    ),
    ...peopleWarnings(terms).map((line) => say`warning: ${line}`),
  ]);
}

function orgLines({ name: org, validator, members, votesRequired, committee }: Founder): readonly string[] {
  return [
    `  organisation ${org}${validator === undefined ? '' : ` at ${validator.peerAddress}`}; its vote needs ${votesRequired} of:`,
    ...members.map(
      ({ name, key, roles }) =>
        `    ${name}, ${key === undefined ? 'a new key' : `key ${keyIdOf(key).slice(0, 16)}`} (${roles.join(', ')})`,
    ),
    ...(committee ? [`    committee: ${committeeText(committee)}`] : []),
  ];
}

function clusterLines(cluster: ClusterRecord): readonly string[] {
  const { name, hooks, observers, namespaces, failClosed = 'all' } = cluster;
  const recovery = ['Nodes', 'volumes', ...recoveryNamespaces(cluster)].join(', ');
  return [
    `  cluster ${name}${namespaces === undefined ? '' : `, only ${namespaces.join(', ')}`}; observers ${observers.join(', ')}`,
    `    failClosed ${failClosed}: ${describeMode(cluster)}`,
    ...when(
      failClosed === 'governed',
      `    still writable during an outage, unless a policy lists them without a wildcard: ${recovery}`,
    ),
    ...hooks.map((hook) => `    webhook ${hook.name}: ${hook.orgs.join(', ')}`),
  ];
}
