/** Reads the list of logins that a directory prints, and finds the members in it. */
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { mayBeListed } from '../../../../../src/governance/members/leavers.ts';
import { hasOnlyPasskey } from '../../../../../src/governance/members/passkeys.ts';
import type { Member, UserBinding } from '../../../../../src/types/chain.ts';

/** Error messages have spaces, and JSON, HTML and CSV have these signs. U+FFFD stands for bytes in another encoding. */
const LOGIN = /^[^\s\p{Cc}\uFFFD{}[\]<>",;]+$/u;
/** The end of a prefix, as in `oidc:joy`, `https://issuer#joy`, an ARN or `DOMAIN\joy`. */
const PREFIX_END = /[:#/\\|]/g;
const EXCERPT_MAX = 60;
const LOGIN_COMMAND = 'kubectl chain propose binding --kube-user LOGIN --member NAME';

const folded = (name: string): string => name.normalize('NFC').toLowerCase();
const isAddress = (login: string): boolean => login.includes('@');

/** One login on each line. Throws CLI_LOGIN_LIST. */
export function loginsIn(file: string, text: string): ReadonlySet<string> {
  const logins = new Set<string>();
  for (const [index, line] of text.split(/\r\n|\r|\n/).entries()) {
    // jq without -r and PowerShell's CSV put each value in quotes.
    const login = line.trim().replace(/^"(.*)"$/, '$1');
    if (login === '') continue;
    if (!LOGIN.test(login))
      throw new ChainError('CLI_LOGIN_LIST', {
        file: `${file}, line ${index + 1}`,
        reason: `${JSON.stringify(line.slice(0, EXCERPT_MAX))} is not a login`,
      });
    logins.add(folded(login));
  }
  if (logins.size === 0) throw new ChainError('CLI_LOGIN_LIST', { file, reason: 'the list is empty' });
  return logins;
}

/** The logins that this Kubernetes user may have in a directory. Kubernetes' own users, such as ServiceAccounts, have none. */
function loginsOf(user: string): readonly string[] {
  if (user.startsWith('system:')) return [];
  const withoutPrefix = [...user.matchAll(PREFIX_END)].map(({ index }) => user.slice(index + 1));
  return [user, ...withoutPrefix].map(folded).filter((login) => LOGIN.test(login));
}

export type Presence =
  | { readonly kind: 'listed'; readonly login: string }
  | { readonly kind: 'missing' }
  | { readonly kind: 'unchecked'; readonly reason: string };

/**
 * Whether one of the member's Kubernetes users is in the list. A member counts as missing only if the list could have named that user: a list of
 * addresses says nothing about the certificate `kubernetes-admin`.
 */
export function presenceOf(member: Member, mappings: readonly UserBinding[], logins: ReadonlySet<string>): Presence {
  if (!mayBeListed(member)) return { kind: 'unchecked', reason: 'a pipeline, or somebody who may only propose' };

  const own = mappings.filter((one) => one.member === member.name).flatMap(({ user }) => loginsOf(user));
  const login = own.find((one) => logins.has(one));
  if (login !== undefined) return { kind: 'listed', login };
  // A login that is guessed from the name could freeze somebody who has not left.
  if (own.length === 0 && hasOnlyPasskey(member))
    return { kind: 'unchecked', reason: `no terminal and no login; to name theirs, run ${LOGIN_COMMAND}` };
  if (own.length === 0) return { kind: 'unchecked', reason: 'no personal Kubernetes user is mapped to them' };
  const hasAddresses = [...logins].filter(isAddress).length > logins.size / 2;
  if (own.some((one) => isAddress(one) === hasAddresses)) return { kind: 'missing' };
  const reason = hasAddresses
    ? 'the list has email addresses, and their Kubernetes user is not one'
    : 'their Kubernetes user is an email address, and the list has other names';
  return { kind: 'unchecked', reason };
}
