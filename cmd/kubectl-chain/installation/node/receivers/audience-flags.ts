/** The flags of `node set` that say which events a receiver gets, and whom it mentions. */
import { receiverSchema, type Receiver } from '../../../../../src/config/receiver.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';

export interface AudienceFlags {
  readonly onlyNamespaces?: string;
  readonly onlyTeams?: string;
  readonly onlyEvents?: string;
  readonly chatName?: readonly string[];
}

/** What is absent stays as it is. An empty list removes a filter, and an empty chat name removes that name. */
export interface AudienceEdit {
  readonly namespaces?: readonly string[];
  readonly teams?: readonly string[];
  readonly events?: readonly string[];
  readonly chatNames: Readonly<Record<string, string>>;
}

const listIn = (text: string): readonly string[] => [...new Set(text.split(/[\s,]+/).filter(Boolean))];

/** Undefined without any of the flags. Throws CLI_USAGE. */
export function audienceEdit(flags: AudienceFlags): AudienceEdit | undefined {
  const { onlyNamespaces, onlyTeams, onlyEvents, chatName = [] } = flags;
  if ((onlyNamespaces ?? onlyTeams ?? onlyEvents) === undefined && chatName.length === 0) return undefined;
  const pairs = chatName.map((word) => {
    const [, member, name = ''] = /^([^=]+)=(.*)$/s.exec(word) ?? [];
    if (member === undefined) throw usageError('--chat-name: must be MEMBER=NAME, such as bob=U024BE7LH or bob=@bob');
    return [member, name] as const;
  });
  return {
    ...(onlyNamespaces !== undefined && { namespaces: listIn(onlyNamespaces) }),
    ...(onlyTeams !== undefined && { teams: listIn(onlyTeams) }),
    ...(onlyEvents !== undefined && { events: listIn(onlyEvents) }),
    chatNames: Object.fromEntries(pairs),
  };
}

/** Throws CLI_USAGE if the node could not use the result. */
export function withAudience(name: string, receiver: object, edit: AudienceEdit | undefined): object {
  if (edit === undefined) return receiver;
  const old = receiver as Partial<Receiver>;
  const { namespaces = [], teams = [], events = [], chatNames, ...rest } = { ...old, ...edit };
  const names = Object.entries({ ...old.chatNames, ...chatNames }).filter(([, chatName]) => chatName !== '');
  const edited = {
    ...rest,
    ...(namespaces.length > 0 && { namespaces }),
    ...(teams.length > 0 && { teams }),
    ...(events.length > 0 && { events }),
    ...(names.length > 0 && { chatNames: Object.fromEntries(names) }),
  };
  const [issue] = receiverSchema.safeParse(edited).error?.issues ?? [];
  if (issue === undefined) return edited;
  const [field, entry] = issue.path;
  const flags: Readonly<Record<string, readonly [flag: string, value: string | undefined]>> = {
    namespaces: ['--only-namespaces', namespaces[Number(entry)]],
    teams: ['--only-teams', teams[Number(entry)]],
    events: ['--only-events', events[Number(entry)]],
    chatNames: ['--chat-name', entry?.toString()],
  };
  const where = flags[String(field)]?.filter((part) => part !== undefined).join(' ') ?? `receiver ${name}`;
  throw usageError(`${where}: ${issue.message}`);
}
