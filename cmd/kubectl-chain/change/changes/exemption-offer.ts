import { someOf } from '../../../../src/codec/english.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { shortUser } from '../../../../src/governance/accounts.ts';
import type { Right } from '../../../../src/governance/rights.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { allowancesOf, userNamed, type Allowance } from '../../configuration/exemptions/arguments.ts';
import { exemptionCommand } from '../../../../src/review/controllers/controllers.ts';
import { chainRulesOf, exemptionChanges } from '../../configuration/exemptions/of-release.ts';
import { obstacleTo, type Writer } from '../../../../src/review/controllers/writer.ts';
import {
  furtherRights,
  refusalClauses,
  refusedAnyway,
  refusedParts,
  type RefusedPart,
} from '../../../../src/review/controllers/refusal.ts';
import { writersOf } from '../../configuration/exemptions/writers.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import { liveProposalWith } from '../../../../src/review/configuration/live-proposals.ts';
import { submitConfig } from '../../core/config/propose-config.ts';
import { exemptUsersIn } from '../../../../src/review/coverage/deployers.ts';
import { type Rules } from '../../../../src/review/coverage/requests.ts';
import { distinct } from '../../../../src/review/coverage/selectors.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import type { ClusterRequests } from '../../core/prediction/cluster-requests.ts';
import { isConfirmed } from '../../core/terminal/confirm.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { Holder } from './author-apply/holders.ts';

export interface ExemptOptions extends SigningOptions {
  readonly exempt?: readonly string[];
  readonly allow?: readonly string[];
  readonly apply?: boolean;
  readonly helm?: boolean;
}

/** The accounts of `--exempt`. Throws CLI_USAGE. */
export const namedUsers = ({ exempt = [] }: ExemptOptions): readonly string[] =>
  exempt.flatMap((flag) => flag.split(',')).map((name) => userNamed(name, []));

/**
 * Names the hooks, operators and controllers that the gate will refuse, and returns the exemptions that the author
 * chooses. `--yes` chooses none, because they outlast the release. Throws CLI_USAGE.
 */
export async function chooseExemptions(
  wanted: readonly ClusterRequests[],
  options: ExemptOptions,
): Promise<readonly ConfigChange[]> {
  const isAlone = wanted.length === 1;
  if (!isAlone && options.exempt !== undefined) throw usageError('--exempt needs exactly one --cluster-name');
  const changes: ConfigChange[] = [];
  for (const release of wanted) changes.push(...(await chooseInCluster(release, options, isAlone)));
  return changes;
}

async function chooseInCluster(
  release: ClusterRequests,
  options: ExemptOptions,
  isAlone: boolean,
): Promise<readonly ConfigChange[]> {
  const { terminal } = release.session;
  const rules = await chainRulesOf(release.session);
  const named = namedUsers(options);
  const { writers, unknown } = await writersOf(release, rules, named.length > 0);
  checkKnown(named, writers, rules);
  const allowances = allowancesOf(options.allow, named);
  const chosen: (Writer & { readonly allowed: readonly Allowance[] })[] = [];
  const byHand: Writer[] = [];
  for (const writer of writers) {
    const { survey, user, namespaces, isHook, isNew, workload } = writer;
    const name = shortUser(user);
    const obstacle = obstacleTo(survey, writer, namespaces);
    const parts = refusedParts(writer);
    if (obstacle === undefined && isNew && !isHook && workload !== '') tell(terminal, ...elsewhereNote(writer));
    if (parts.length === 0) continue;
    if (named.includes(user)) {
      if (obstacle !== undefined)
        throw usageError(
          `--exempt ${name}: ${obstacle}. Exempt its writes one by one instead: ${singleWrites(writer)}`,
        );
      chosen.push({ ...writer, allowed: allowances(user) });
      warnOfOmissions(terminal, writer, parts, allowances(user));
      tell(terminal, ...neverCoveredNote(writer));
      continue;
    }
    if (!isAlone || obstacle !== undefined) {
      warnOfRefusal(terminal, writer, parts, isAlone ? [`  No exemption is offered for ${name}: ${obstacle}.`] : []);
      byHand.push(writer);
    } else if (isNew && named.length === 0 && mayAsk(terminal, options)) {
      const allowed = await askFor(terminal, writer, parts);
      if (allowed.length > 0) chosen.push({ ...writer, allowed });
      tell(terminal, ...(allowed.length > 0 ? neverCoveredNote(writer) : separateCommand(writer, parts)));
    } else warnOfRefusal(terminal, writer, parts, flagLines(writer, parts, options));
  }
  if (byHand[0] !== undefined)
    tell(terminal, `note: you can exempt individual writes, for example: ${singleWrites(byHand[0])}`);
  if (unknown.length > 0)
    tell(
      terminal,
      `note: you are not allowed to read all RBAC objects, so this command cannot check whether the controller of ${someOf(distinct(unknown.map(qualifiedResource)), 2)} is exempt`,
    );
  return exemptionChanges(chosen);
}

const mayAsk = (terminal: Terminal, { yes, dryRun }: ExemptOptions): boolean =>
  terminal.isInteractive && yes !== true && dryRun !== true;

/** Each question is about the one part that is named just before it. Returns the accepted rights; none if the author wants no exemption. */
async function askFor(terminal: Terminal, writer: Writer, parts: readonly RefusedPart[]): Promise<readonly Right[]> {
  const name = shortUser(writer.user);
  const accepted: Right[] = [];
  for (const part of parts) {
    const isFirst = accepted.length === 0;
    if (isFirst) warnOfRefusal(terminal, writer, [part]);
    else tell(terminal, `  It will still be refused if it ${part.text}`);
    const question = isFirst
      ? `also propose a permanent exemption of ${name} for these writes`
      : 'include that in the exemption';
    if (await isConfirmed(terminal, question)) accepted.push(part.right);
    // No exemption has only the further rights.
    else if (part.right === 'objects') break;
  }
  return accepted;
}

/** The flags with which the exemption covers all these parts. */
function flagsFor({ user }: Writer, parts: readonly RefusedPart[]): string {
  const [name, rights] = [shortUser(user), furtherRights(parts)];
  return `--exempt ${name}${rights.length > 0 ? ` --allow ${name}=${rights.join()}` : ''}`;
}

/** That command copies the cluster's RBAC, so it is only for an account that the release does not bring. */
const separateCommand = ({ user, namespaces, workload }: Writer, parts: readonly RefusedPart[]): readonly string[] =>
  workload === ''
    ? [`  To exempt it separately: ${exemptionCommand(shortUser(user), namespaces, furtherRights(parts))}`]
    : [];

const flagLines = (writer: Writer, parts: readonly RefusedPart[], { helm }: ExemptOptions): readonly string[] => [
  `  To propose a permanent exemption too, add${helm === true ? ' before --helm' : ''}: ${flagsFor(writer, parts)}`,
  ...separateCommand(writer, parts),
];

function warnOfRefusal(
  terminal: Terminal,
  writer: Writer,
  parts: readonly RefusedPart[],
  remedies: readonly string[] = [],
): void {
  const [first = '', ...others] = refusalClauses(writer, parts);
  warn(terminal, first, ...others.map((clause) => `  ${clause}`), ...remedies);
}

/** What the exemption of `--exempt` leaves out. */
function warnOfOmissions(
  terminal: Terminal,
  writer: Writer,
  parts: readonly RefusedPart[],
  allowed: readonly Allowance[],
): void {
  const omitted = parts.filter(({ right }) => right !== 'objects' && !allowed.includes(right));
  if (omitted.length === 0) return;
  const [name, rights] = [shortUser(writer.user), furtherRights(omitted)];
  warn(
    terminal,
    `the exemption of ${name} omits ${rights.join(', ')}, so it will still be refused`,
    ...omitted.map(({ text }) => `  if it ${text}`),
    `  If it needs that, add: --allow ${name}=${rights.join()}`,
  );
}

function neverCoveredNote(writer: Writer): readonly string[] {
  const resources = refusedAnyway(writer);
  if (resources.length === 0) return [];
  const except = resources.includes('mutatingwebhookconfigurations') ? ', unless it only renews a CA bundle' : '';
  return [`note: ${shortUser(writer.user)} still needs votes to change ${resources.join(', ')}${except}`];
}

/** They are a proposal of their own, since other rules decide on the configuration. It ends no approval. */
export async function proposeExemptions(
  session: Session,
  identity: Identity,
  config: readonly ConfigChange[],
  { output: _output, ...options }: ExemptOptions,
): Promise<readonly Holder[]> {
  if (config.length === 0) return [];
  const { terminal, reader } = session;
  const same = await liveProposalWith(reader, config);
  if (same !== undefined) {
    terminal.stderr(`proposal/${same.id} already contains the exemption\n`);
    return [{ id: same.id, changes: 0, isNew: false }];
  }
  // Standard output is that of the release.
  const aside = { ...session, terminal: { ...terminal, stdout: terminal.stderr } };
  try {
    const id = await (options.apply === true
      ? submitConfig(aside, identity, config, {
          ...options,
          offersVote: false,
          voteClause: ', and add your vote if it counts',
        })
      : submitConfig(aside, identity, config, options));
    return id === undefined ? [] : [{ id, changes: 0, isNew: true }];
  } catch (error) {
    if (!isChainError(error, 'CLI_DECLINED')) throw error;
    terminal.stderr('note: the release continues without the exemption\n');
    return [];
  }
}

/** Throws CLI_USAGE. */
function checkKnown(named: readonly string[], writers: readonly Writer[], { policies }: Rules): void {
  const known = writers.map(({ user }) => user);
  // A pipeline repeats its flags at each upgrade, where an installation's hook does not run.
  const exempt = exemptUsersIn(policies.flatMap(({ spec }) => spec.exclude));
  const unknown = named.find((user) => !known.includes(user) && !exempt.includes(user));
  if (unknown !== undefined)
    throw usageError(
      `--exempt ${shortUser(unknown)}: nothing that this command starts runs as that ServiceAccount; accounts in use: ${known.map(shortUser).join(', ') || 'none'}`,
    );
}

/** Most operators have nothing to do in most namespaces, so the offer covers only those of the release. */
function elsewhereNote({ survey, user, namespaces: own }: Writer): readonly string[] {
  const governed = distinct(
    survey.policies.flatMap(({ spec }) => spec.match.flatMap(({ namespaces = [] }) => namespaces)),
  );
  const namespaces = governed.filter((name) => /^[-a-z0-9]+$/.test(name) && !own.includes(name));
  const parts = refusedParts({ survey, user, namespaces });
  const places = distinct(parts.flatMap((part) => part.namespaces));
  if (places.length === 0) return [];
  return [
    `note: ${shortUser(user)} will be refused in ${someOf(places)}. If it must write there, run this after the release:`,
    `  ${exemptionCommand(shortUser(user), places.slice(0, 1), furtherRights(parts))}`,
  ];
}

const singleWrites = ({ user, namespaces: [namespace] }: Writer): string =>
  `kubectl chain propose exemption --serviceaccount ${shortUser(user)} -n ${namespace} --resource TYPE --name NAME`;
