/** `members sync`: freezes the members whom a directory no longer lists, and proposes their removal. A second run repeats nothing. */
import { counted } from '../../../../../src/codec/english.ts';
import { ChainError, isChainError } from '../../../../../src/errors/chain-error.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import {
  freezeObstacle,
  isDirectory,
  isLeaver,
  REPORT_INTERVAL_MS,
  withLeaver,
} from '../../../../../src/governance/members/leavers.ts';
import { isPage } from '../../../../../src/governance/members/passkeys.ts';
import { configProposal } from '../../../../../src/modules/proposals/config-proposal.ts';
import { organisations } from '../../../../../src/review/chain/state-documents.ts';
import { versionOf } from '../../../../../src/review/configuration/comparison.ts';
import { loadProposals, proposalIds } from '../../../../../src/review/proposal/proposal.ts';
import { MEMBERS_MAX } from '../../../../../src/schema/limits.ts';
import { command, named, say } from '../../../../../src/text/sentence.ts';
import type { Member, Organisation } from '../../../../../src/types/chain.ts';
import { freshNonce, identityOf, signAndSubmit, type Identity } from '../../../core/chain/identity.ts';
import { withSession, type Session } from '../../../core/chain/session.ts';
import type { FileOptions } from '../../../core/config/propose-config.ts';
import { printOutcome } from '../../../core/output/outcome.ts';
import { confirm } from '../../../core/terminal/confirm.ts';
import { countOption } from '../../../core/terminal/count-option.ts';
import { exitCode } from '../../../core/terminal/exit-code.ts';
import { exitCodeOf } from '../../../core/terminal/failure.ts';
import { readInput } from '../../../core/terminal/files.ts';
import { listed } from '../../../core/terminal/flags.ts';
import { tell, warn } from '../../../core/terminal/tell.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { unmapUsers, userMappings } from '../user-mappings.ts';
import { loginsIn, presenceOf, type Presence } from './login-list.ts';

/** More leavers in one day are more likely a broken list. */
const LEAVERS_DEFAULT_MAX = 3;

interface SyncOptions extends FileOptions {
  readonly maxLeavers?: string;
  readonly skip?: readonly string[];
}

type Compared = Presence & { readonly member: Member };

/** What has become of a member whom the list lacks. `problem` says why that is not everything. */
interface Leaver {
  readonly name: string;
  readonly frozen: boolean;
  readonly proposal?: number;
  readonly problem?: string;
}

/** Returns 2 if somebody is missing whom it could not freeze, or whose removal it could not propose. */
export async function syncMembers(terminal: Terminal, options: SyncOptions): Promise<number> {
  const [file, another] = options.filename ?? [];
  if (file === undefined || another !== undefined)
    throw usageError('give one list: -f FILE, or -f - for standard input');
  const max = countOption('--max-leavers', options.maxLeavers, MEMBERS_MAX) ?? LEAVERS_DEFAULT_MAX;
  const source = file === '-' ? 'standard input' : file;
  const logins = loginsIn(source, await readInput(terminal, file));
  return withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    if (!isDirectory(identity.member) && options.dryRun !== true)
      throw usageError('this command needs a key with the role directory; with --dry-run, any member can try a list');
    const org = (await organisations(session)).find(({ name }) => name === identity.org) as Organisation;
    const compared = await compare(session, org, logins, listed(options.skip ?? []));
    explain(terminal, org, compared);
    const missing = plausiblyMissing(source, compared, max);
    const leavers = await freezeAndPropose(session, identity, org, { missing, logins: logins.size }, options);
    const unchecked = compared.flatMap((one) =>
      one.kind === 'unchecked' ? [{ name: one.member.name, reason: one.reason }] : [],
    );
    const checked = counted(compared.length - unchecked.length, 'member');
    const outcome = `compared with ${checked}: ${missing.length} missing${options.dryRun === true ? ' (dry run)' : ''}`;
    await printOutcome(terminal, options, 'directory', outcome, { logins: logins.size, leavers, unchecked });
    return leavers.some(({ problem }) => problem !== undefined) ? exitCode.couldNot : exitCode.ok;
  });
}

async function compare(
  session: Session,
  org: Organisation,
  logins: ReadonlySet<string>,
  skipped: readonly string[],
): Promise<readonly Compared[]> {
  // Only a warning, or the removal of a skipped member would break the job.
  for (const name of skipped.filter((one) => !org.members.some((member) => member.name === one)))
    warn(session.terminal, say`--skip ${named(name)}: there is no such member`);
  const mappings = (await userMappings(session)).filter((one) => one.org === org.name);
  return org.members
    .filter((member) => !isDirectory(member) && !isPage(member))
    .map((member) =>
      skipped.includes(member.name)
        ? { member, kind: 'unchecked', reason: '--skip' }
        : { member, ...presenceOf(member, mappings, logins) },
    );
}

const namesOf = (some: readonly Compared[]): string => some.map(({ member }) => member.name).join(', ');

/** Says whose departure the list would not show, and who is back. */
function explain(terminal: Terminal, org: Organisation, compared: readonly Compared[]): void {
  const unchecked = compared.filter((one) => one.kind === 'unchecked');
  for (const [reason, some] of Map.groupBy(unchecked, (one) => one.reason))
    tell(terminal, say`not checked: ${named(namesOf(some))} (${reason})`);
  const found = compared.filter((one) => one.kind === 'listed');
  for (const [login, some] of Map.groupBy(found, (one) => one.login))
    if (some.length > 1)
      warn(terminal, say`the login ${named(login)} fits ${named(namesOf(some))}, so one of them could leave unnoticed`);
  for (const { member } of found.filter((one) => isLeaver(org, one.member.name))) {
    const thaw = command(`kubectl chain propose member --thaw ${member.name}`);
    warn(
      terminal,
      say`${named(member.name)} is listed again, but stays frozen until a vote. A member can run: ${thaw}`,
    );
  }
}

/** Throws CLI_LOGIN_LIST, CLI_MANY_LEAVERS. */
function plausiblyMissing(file: string, compared: readonly Compared[], max: number): readonly Compared[] {
  if (!compared.some(({ kind }) => kind === 'listed'))
    throw new ChainError('CLI_LOGIN_LIST', { file, reason: 'the list has the Kubernetes user of no member' });
  const missing = compared.filter(({ kind }) => kind === 'missing');
  const fresh = missing.filter(({ member }) => member.frozen !== true);
  if (fresh.length > max) throw new ChainError('CLI_MANY_LEAVERS', { names: namesOf(fresh), count: fresh.length, max });
  return missing;
}

async function freezeAndPropose(
  session: Session,
  identity: Identity,
  before: Organisation,
  { missing, logins }: { readonly missing: readonly Compared[]; readonly logins: number },
  options: SyncOptions,
): Promise<readonly Leaver[]> {
  const { terminal, reader } = session;
  const nowMs = reader.requestTimeMs();
  const obstacles = new Map<string, string>();
  const fresh: string[] = [];
  let org = before;
  for (const { member } of missing.filter((one) => one.member.frozen !== true)) {
    const obstacle = freezeObstacle(org, member, nowMs);
    if (obstacle !== undefined) obstacles.set(member.name, obstacle);
    else {
      org = withLeaver(org, member.name, nowMs);
      fresh.push(member.name);
    }
  }
  const isDryRun = options.dryRun === true;
  // A scheduled job has nobody to ask, and its key has no other purpose.
  if (!isDryRun && fresh.length > 0 && terminal.isInteractive)
    await confirm(terminal, options, `freeze ${fresh.join(', ')}, and propose the removal`);
  const isDue = nowMs >= (org.directoryRanMs ?? -Infinity) + REPORT_INTERVAL_MS;
  if (!isDryRun && (fresh.length > 0 || isDue)) await report(session, identity, logins, fresh);

  const leavers: Leaver[] = [];
  for (const member of org.members.filter(({ name }) => missing.some((one) => one.member.name === name))) {
    const { name } = member;
    const problem = obstacles.get(name);
    const removal = problem === undefined ? await removalOf(session, identity, member, isDryRun) : { problem };
    const leaver = { name, frozen: problem === undefined, ...removal };
    leavers.push(leaver);
    tellLeaver(terminal, leaver, isDryRun && fresh.includes(name));
  }
  return leavers;
}

async function report(session: Session, identity: Identity, logins: number, leavers: readonly string[]): Promise<void> {
  try {
    await signAndSubmit(session, identity, { kind: 'directory-report', listed: logins, leavers });
  } catch (error) {
    // Another run was faster, or this machine's clock is ahead.
    if (!isChainError(error, 'CLIENT_REFUSED') || error.payload.code !== 'GOVERNANCE_DIRECTORY_REPORTED') throw error;
  }
}

/** The live proposal that removes this frozen member, whoever has opened it, or else a new one. A refusal does not stop the other removals. */
async function removalOf(
  session: Session,
  identity: Identity,
  member: Member,
  isDryRun: boolean,
): Promise<Pick<Leaver, 'proposal' | 'problem'>> {
  const [{ reader }, { org }, { name }] = [session, identity, member];
  const live = await loadProposals(reader, (await proposalIds(reader)).live, false);
  const existing = live.find(({ proposal }) =>
    proposal.config.some((change) => change.type === 'member-delete' && change.org === org && change.name === name),
  );
  if (existing !== undefined) return { proposal: existing.proposal.id };
  if (isDryRun) return {};
  // It replaces the frozen version of the member, so a thaw ends the proposal.
  const removal = { type: 'member-delete', org, name, replaces: versionOf(member) } as const;
  const config = [removal, ...(await unmapUsers(session, [{ org, member: name }]))];
  try {
    const reason = `the directory no longer lists ${name}`;
    const { result } = await signAndSubmit(session, identity, configProposal(config, freshNonce(), reason));
    return { proposal: result.proposal ?? 0 };
  } catch (error) {
    if (!isChainError(error) || exitCodeOf(error) !== exitCode.refused) throw error;
    return { problem: error.message };
  }
}

function tellLeaver(terminal: Terminal, { name, frozen, proposal, problem }: Leaver, isOnlyTried: boolean): void {
  const state = say`${named(name)} is not in the list, and ${isOnlyTried ? 'would be' : 'is'} frozen`;
  if (problem === undefined)
    return tell(
      terminal,
      proposal === undefined
        ? say`${state}; the removal would be proposed`
        : say`${state}; proposal/${proposal} asks for the removal`,
    );
  warn(
    terminal,
    frozen
      ? say`${state}, but the removal cannot be proposed: ${problem}`
      : say`${named(name)} is not in the list, but cannot be frozen, because ${problem}`,
    say`  If this person has left, a member must run: ${command(`kubectl chain propose member --delete ${name}`)}`,
  );
}
