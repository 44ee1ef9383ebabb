import { ChainError } from '../../../../src/errors/chain-error.ts';
import { KEY, orgKey } from '../../../../src/execution/state-keys.ts';
import type { Session } from '../../core/chain/session.ts';
import { documentOf, listedDocuments, userBindings } from '../../../../src/review/chain/state-documents.ts';
import { proposalIds } from '../../../../src/review/proposal/proposal.ts';
import { HOUSEKEEPING_OPERATIONS, OPERATIONS } from '../../../../src/review/records/transaction-views.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { tell } from '../../core/terminal/tell.ts';

// The filters of `audit`. A mistyped one would find nothing, as if there were no such records, so each is checked.

/** The value in the spelling of `known`. Throws CLI_USAGE. */
export function oneOf<T extends string>(flag: string, text: string | undefined, known: readonly T[]): T | undefined {
  const found = known.find((word) => word.toUpperCase() === text?.toUpperCase());
  if (text === undefined || found !== undefined) return found;
  throw usageError(`${flag} ${text}: must be one of ${known.join(', ')}`);
}

/** Throws CLI_USAGE. */
export function operationOf(text: string | undefined, isRaw: boolean): string | undefined {
  const operation = oneOf('--operation', text, [...OPERATIONS, ...HOUSEKEEPING_OPERATIONS]);
  if (isRaw || !HOUSEKEEPING_OPERATIONS.some((one) => one === operation)) return operation;
  throw usageError(`--operation ${text}: only --raw shows these records`);
}

/** Throws CLI_NOT_FOUND. */
export async function checkProposal({ reader }: Session, id: string): Promise<void> {
  if (Number(id) > (await proposalIds(reader)).last) throw new ChainError('CLI_NOT_FOUND', { what: `proposal/${id}` });
}

/** A name in the log. A Kubernetes user is a member only in the cluster of its user mapping. */
export interface Actor {
  readonly name: string;
  readonly cluster?: string;
}

/** The actor itself; for ORG/MEMBER also the Kubernetes users that are bound to the member. Throws CLI_USAGE for a member who never existed. */
export async function actorsOf(session: Session, name: string): Promise<readonly Actor[]> {
  const { reader, terminal } = session;
  const [, org, member] = /^([a-z0-9-]{1,63})\/([^/]+)$/i.exec(name) ?? [];
  if (org === undefined || member === undefined) return [{ name }];
  const { values } = await reader.state([orgKey(org.toLowerCase()), KEY.clusters]);
  const organisation = documentOf(values, orgKey(org.toLowerCase()));
  // The name of a Kubernetes user may contain a slash too.
  if (organisation === undefined) return [{ name }];
  const members = organisation.members.map((one) => `${organisation.name}/${one.name}`);
  if (!members.includes(name) && !(await hasActed(session, name)))
    throw usageError(`--actor ${name}: no such member; the members are ${members.join(', ')}`);
  const users: Required<Actor>[] = [];
  for (const cluster of documentOf(values, KEY.clusters) ?? []) {
    for (const binding of await userBindings(reader, cluster))
      if (binding.org === org && binding.member === member) users.push({ name: binding.user, cluster });
  }
  const bound = [...new Set(users.map((user) => user.name))].join(', ');
  const note =
    bound === ''
      ? `no Kubernetes user is currently mapped to ${name}, so this list shows only the records that the member signed`
      : `this list includes changes by the Kubernetes users currently mapped to ${name}: ${bound}`;
  tell(terminal, `note: ${note}`);
  return [{ name }, ...users];
}

/** A company with one organisation knows its members without it. A Kubernetes user of the same name comes first. */
export async function fullActorName(session: Session, name: string): Promise<string> {
  if (name.includes('/') || (await hasActed(session, name))) return name;
  const [org, ...others] = await listedDocuments(session.reader, KEY.orgs, orgKey);
  return others.length === 0 && org?.members.some((member) => member.name === name) ? `${org.name}/${name}` : name;
}

export async function hasActed({ reader }: Session, actor: string): Promise<boolean> {
  return (await reader.records({ actor, limit: '1' })).records.length > 0;
}
