/** How a chat calls one person. Only these exact forms reach a message, so a chat name can carry no other markup. */

/** Mattermost ends a name at a dot, a dash or an underscore, and Discord finds `@everyone` at the start of any word. */
const EVERYBODY = /^@(?:everyone|(?:all|channel|here|room)(?![a-z0-9]))/i;
const TEAMS_USER = /^(?:[\w.'+-]{1,64}@[a-z0-9][a-z0-9.-]{0,200}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/i;

/** What notifies this person in the format `text`. Undefined if it is not the name of one person. */
export function mentionInText(chatName: string): string | undefined {
  // Slack, whose member IDs begin with U or W, and Discord.
  if (/^<@(?:[UW][A-Z0-9]{1,20}|\d{1,20})>$/.test(chatName)) return chatName;
  if (/^[UW][A-Z0-9]{1,20}$/.test(chatName)) return `<@${chatName}>`;
  // Google Chat.
  if (/^<users\/\d{1,30}>$/.test(chatName)) return chatName;
  if (/^users\/\d{1,30}$/.test(chatName)) return `<${chatName}>`;
  // Mattermost.
  return /^@[a-z0-9][\w.-]{0,63}$/i.test(chatName) && !EVERYBODY.test(chatName) ? chatName : undefined;
}

/** Undefined unless the chat name is `<@ID>` with the number of a Discord user. */
export const discordUserIn = (chatName: string): string | undefined => /^<@(\d{1,20})>$/.exec(chatName)?.[1];

/** Undefined if the chat name is usable in that format. */
export function chatNameProblem(format: string, chatName: string): string | undefined {
  const isOfTeams = TEAMS_USER.test(chatName);
  if (format === 'teams')
    return isOfTeams ? undefined : 'must be the address with which one person signs in to Teams, or their object ID';
  if (format === 'discord')
    return discordUserIn(chatName) === undefined
      ? 'must be <@ID>, with the user ID of one person in Discord'
      : undefined;
  if (mentionInText(chatName) !== undefined || (format !== 'text' && isOfTeams)) return undefined;
  return 'must name one person: a Slack member ID (U024BE7LH), a Mattermost user name (@bob), or a Google Chat user ID (users/123456789)';
}
