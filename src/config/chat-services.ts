/** The chats that we recognise by the URL of their incoming webhooks. Mattermost is missing, because it runs on its users' own hosts. */

export const FORMATS = ['text', 'teams', 'discord', 'json', 'cloudevents', 'heartbeat'] as const;
export type Format = (typeof FORMATS)[number];

interface ChatService {
  readonly name: string;
  readonly format: Format;
  readonly host: RegExp;
  readonly path?: RegExp;
}

const DISCORD = /^(?:\w+\.)?discord(?:app)?\.com$/;

/** The first that matches counts. */
const CHAT_SERVICES: readonly ChatService[] = [
  { name: 'Slack', format: 'text', host: /^hooks\.slack(?:-gov)?\.com$/ },
  { name: 'Google Chat', format: 'text', host: /^chat\.googleapis\.com$/ },
  { name: "Discord's endpoint for Slack messages", format: 'text', host: DISCORD, path: /\/slack\/?$/ },
  { name: 'Discord', format: 'discord', host: DISCORD },
  { name: 'a Teams workflow', format: 'teams', host: /\.(?:api\.powerplatform|logic\.azure)\.(?:com|us)$/ },
];

export function chatServiceAt(url: string): ChatService | undefined {
  const { hostname = '', pathname = '' } = URL.parse(url) ?? {};
  return CHAT_SERVICES.find(({ host, path }) => host.test(hostname) && (path?.test(pathname) ?? true));
}

export const isChatFormat = (format: Format): boolean => CHAT_SERVICES.some((service) => service.format === format);

/** The format in which the node posts to this URL. */
export const formatAt = (url: string, configured: Format | undefined): Format =>
  configured ?? chatServiceAt(url)?.format ?? 'cloudevents';

/**
 * Undefined unless the format is that of another chat. The answer may not show this, because Teams accepts any JSON. The other formats are allowed
 * everywhere: a workflow of the user's own has the same URL as that of Teams, and may read them.
 */
export function formatProblem(url: string, format: Format | undefined): string | undefined {
  const service = chatServiceAt(url);
  if (format === undefined || service === undefined || service.format === format || !isChatFormat(format))
    return undefined;
  return `its URL is that of ${service.name}, which needs the format ${service.format} instead of ${format}`;
}
