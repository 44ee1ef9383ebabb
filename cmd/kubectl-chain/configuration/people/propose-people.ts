/** `propose people`: makes the members, users, teams, committee and chat names of one organisation match a file. */
import { withoutOrg } from '../../../../src/client/sentences/naming.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { FileDocument } from '../../../../src/files/documents.ts';
import { hasOnlyPasskey } from '../../../../src/governance/members/passkeys.ts';
import { appVersionInForce } from '../../../../src/review/chain/app-version.ts';
import { peopleEffects } from '../../../../src/review/configuration/committee/people-effects.ts';
import { staffAfter } from '../../../../src/review/configuration/committee/staff.ts';
import { ReviewContext } from '../../../../src/review/configuration/review-context.ts';
import { CHANGES_BYTES_MAX, CONFIG_CHANGES_BEFORE_12_MAX, CONFIG_CHANGES_MAX } from '../../../../src/schema/limits.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { checkApplyFlags } from '../../change/changes/author-apply/propose-and-apply.ts';
import { identityOf } from '../../core/chain/identity.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { requiredFiles, submitConfig } from '../../core/config/propose-config.ts';
import { followVotes } from '../../core/installed-gate/follow-votes.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';
import { exitCode } from '../../core/terminal/exit-code.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import { answer, tell, warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { applyConfig, type ApplyOptions } from '../committee/apply-config.ts';
import { updateNodeAccess } from '../committee/node-access.ts';
import { checkPerson, checkRemovals, checkRules, checkSeats } from './against-chain.ts';
import { Mistakes } from './mistakes.ts';
import { peopleChanges } from './people-changes.ts';
import { readPeopleFile } from './people-file.ts';
import { presentPeople, type PresentPeople } from './present-people.ts';

interface PeopleOptions extends ApplyOptions {
  readonly apply?: boolean;
  readonly check?: boolean;
}

interface Plan {
  readonly present: PresentPeople;
  readonly changes: readonly ConfigChange[];
  /** The first of `changes`, as many as fit into one proposal. */
  readonly next: readonly ConfigChange[];
}

export async function proposePeople(terminal: Terminal, options: PeopleOptions): Promise<number | undefined> {
  checkApplyFlags(options);
  const [document, second] = await documentsOf(terminal, requiredFiles(options), 'people', 'as-text');
  if (document === undefined || second !== undefined)
    throw usageError('give one file with one document: whoever is not in it leaves');
  return withSession(terminal, options, async (session) => {
    let plan = await planOf(session, document, options);
    if (options.check === true) return printDifferences(terminal, plan);
    const identity = await identityOf(session, options);
    if (options.apply !== true || options.dryRun === true) {
      if (plan.changes.length === 0) answer(terminal, MATCHES);
      else await submitConfig(session, identity, plan.next, options);
      warnOfRest(terminal, plan, 'repeat this command after the vote');
      if (options.dryRun !== true && plan.changes.some(({ type }) => type.startsWith('binding-')))
        tell(terminal, 'note: if the node is a pod, repeat this command with --apply to let these people reach it');
      return exitCode.ok;
    }
    if (plan.changes.length === 0) await followVotes(session);
    while (plan.changes.length > 0) {
      warnOfRest(terminal, plan, 'this command proposes them after the vote');
      await applyConfig(session, identity, plan.next, options);
      const isLast = plan.next.length === plan.changes.length;
      // After the last part, a new difference is somebody else's vote, which this command must not undo.
      plan = isLast
        ? { present: await presentPeople(session, options, plan.present.org.name), changes: [], next: [] }
        : await planOf(session, document, options);
    }
    await updateAccess(session, plan.present);
    answer(terminal, MATCHES);
    return exitCode.ok;
  });
}

const MATCHES = 'the chain matches the file';

/** Throws CLI_MISTAKES. */
async function planOf(session: Session, document: FileDocument, options: PeopleOptions): Promise<Plan> {
  const mistakes = new Mistakes(document);
  const file = await readPeopleFile(session.terminal, document, mistakes);
  const present = await mistakes.attempt(['org'], '', () => presentPeople(session, options, file.org));
  if (present === undefined) throw mistakes.error();
  const appVersion = await appVersionInForce(session.reader);
  checkRules(mistakes, file, appVersion);
  for (const person of file.people) checkPerson(mistakes, person, present);
  checkRemovals(mistakes, file, present);
  const changes = peopleChanges(file, present);
  checkSeats(mistakes, changes, present);
  mistakes.throwIfAny();
  const countMax = appVersion < SINCE_VERSION.teams ? CONFIG_CHANGES_BEFORE_12_MAX : CONFIG_CHANGES_MAX;
  return { present, changes, next: firstThatFit(changes.slice(0, countMax), options.reason) };
}

function firstThatFit(changes: readonly ConfigChange[], reason = ''): readonly ConfigChange[] {
  let bytes = Buffer.byteLength(JSON.stringify(reason));
  const end = changes.findIndex((change) => {
    bytes += Buffer.byteLength(JSON.stringify(change)) + ','.length;
    return bytes > CHANGES_BYTES_MAX;
  });
  // The first one always goes, so that every proposal makes progress.
  return end < 0 ? changes : changes.slice(0, Math.max(1, end));
}

function warnOfRest(terminal: Terminal, { changes, next }: Plan, remedy: string): void {
  const rest = changes.length - next.length;
  if (rest > 0)
    warn(
      terminal,
      `${rest} of the ${changes.length} changes do not fit into this proposal, and removals come last: ${remedy}`,
    );
}

function printDifferences(terminal: Terminal, { present, changes }: Plan): number {
  if (changes.length === 0) {
    answer(terminal, MATCHES);
    return exitCode.ok;
  }
  const { notes } = peopleEffects(present, changes);
  const everybody = staffAfter(
    present,
    changes.filter(({ type }) => type === 'member-put'),
  ).orgs;
  const lines = notes.map((text) => `  ${withoutOrg(text, everybody)}`);
  answer(terminal, 'the chain differs from the file. To match it:', ...lines);
  return exitCode.refused;
}

/** The users of former members lose their access. Other subjects, such as a group that an administrator has added, keep theirs. */
async function updateAccess(session: Session, { org, cluster, bindings }: PresentPeople): Promise<void> {
  const here = bindings.filter((one) => one.cluster === cluster);
  const hasTerminal = (name: string | null): boolean =>
    org.members.some((one) => one.name === name && !hasOnlyPasskey(one));
  const granted = here.filter((one) => one.org === org.name && hasTerminal(one.member)).map(({ user }) => user);
  // The vote may have passed while this command was not running, so only the log still names those users.
  const revoked = new Set<string>();
  for await (const [change] of new ReviewContext(sourcesOf(session), undefined).earlierChanges())
    if (change.type === 'binding-delete' && change.cluster === cluster) revoked.add(change.user);
  for (const { user } of here) revoked.delete(user);
  await updateNodeAccess(session, { granted, revoked: [...revoked] });
}
