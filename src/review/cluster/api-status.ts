/** kubectl prints the API server's `Status` only as text. This file reads it back, so that no command depends on kubectl's words. */
import { isChainError } from '../../errors/chain-error.ts';
import type { ErrorCode } from '../../errors/registry.ts';

/** Those values of `Status.reason` that a command acts on. */
const REASONS = ['AlreadyExists', 'Conflict', 'Forbidden', 'NotFound'] as const;

/** What only `Status.message` tells: the reason is too broad, or kubectl leaves it out. */
const CAUSES = {
  /** The write names an earlier resourceVersion. */
  stale: /the object has been modified/,
  'replace-conflict': /\(Conflict\): error when replacing/,
  /** Other managers own fields that a server-side apply would change. */
  'apply-conflict': /Apply failed with \d+ conflict/,
  invalid: / is invalid|denied the request.*immutable/is,
  'unknown-path': /could not find the requested resource/,
  'unknown-namespace': /namespaces "[^"]*" not found/,
  'rbac-denied': /is forbidden: User/,
  'may-not-create': /cannot create resource/,
  'quota-exceeded': /exceeded quota/,
  'port-allocated': /already allocated/,
  'not-expandable': /must support resize/,
  'untrusted-certificate': /x509:/,
  /** The API server reaches no node of one of the chain's webhooks. */
  'hook-down': /failed calling webhook "[^"]*\.kubectl-chain\.dev"/,
  /** The same for a webhook that can refuse. */
  'gate-hook-down': /failed calling webhook "[^"]*\.gate\.kubectl-chain\.dev"/,
  /** kubectl's own. */
  'login-failed': /getting credentials: /,
  'timed-out':
    /Client\.Timeout exceeded|(?:server|rate limiter Wait returned an error): (?:context deadline exceeded|net\/http: request canceled)/,
  'invalid-for-kubectl': /error validating data: /,
  'no-objects': /no objects passed/,
} as const;

type Reason = (typeof REASONS)[number];
type Cause = keyof typeof CAUSES;

/** The fields are lists, because kubectl goes on after a refused object, and reports each. */
export interface ApiStatus {
  readonly reasons: readonly Reason[];
  /** The error codes with which the gate refused. */
  readonly codes: readonly string[];
  readonly causes: readonly Cause[];
  /** The admission webhook that refused. */
  readonly deniedBy: string | undefined;
  /** The resources that the user may not list. */
  readonly unlisted: readonly { readonly group: string; readonly resource: string }[];
  /** Without kubectl's prefix. */
  readonly message: string;
}

export function statusIn(text: string): ApiStatus {
  const unlisted = text.matchAll(/cannot list resource "([^"]*)" in API group "([^"]*)"/g);
  return {
    reasons: REASONS.filter((reason) => text.includes(`(${reason})`)),
    codes: text.match(/(?<=\()[A-Z]+(?:_[A-Z]+)+(?=\))/g) ?? [],
    causes: (Object.keys(CAUSES) as Cause[]).filter((cause) => CAUSES[cause].test(text)),
    // Only the first name comes from the API server; the rest is the text of the webhook that refused.
    deniedBy: /admission webhook "([^"]*)" denied the request/.exec(text)?.[1],
    unlisted: [...unlisted].map(([, resource = '', group = '']) => ({ group, resource })),
    message: text.replace(/^Error from server( \(\w+\))?: /m, ''),
  };
}

/** The owners in the refusal of one server-side apply. A single field follows its owner on the same line; several have a line each. */
export function conflictsIn(text: string): readonly { readonly manager: string; readonly fields: readonly string[] }[] {
  const owners = text.matchAll(/conflicts? with ("(?:[^"\\]|\\.)*").*?:(?: (\..*)|((?:\n- .*)+))/g);
  return [...owners].map(([, manager = '', field, lines = '']) => ({
    manager,
    fields: field === undefined ? lines.split('\n- ').slice(1) : [field],
  }));
}

/** What validation says about the fields below `place`, with paths from there. Several errors are in brackets, or have a line each. */
export function invalidFieldsIn(text: string, place: string): readonly string[] {
  return text
    .replace(/\]$/, (end) => (text.includes('is invalid: [') ? '' : end))
    .split(/(?:\n\* |, (?=spec\.(?:validation|versions)))/)
    .flatMap((error) => (error.includes(place) ? [error.slice(error.indexOf(place) + place.length)] : []))
    .map((error) => error.replace(/^(\.|: )/, ''));
}

/** Why the call of a webhook failed, without its URL, whose path is a secret. */
export const webhookFailureIn = (text: string): string =>
  text.replace(/^.*failed calling webhook "[^"]*": /, '').replace(/Post "[^"]*": /, '');

/** Whether kubectl failed with one of these. False for any other error. */
export function failedWith(error: unknown, ...wanted: readonly (Reason | ErrorCode | Cause)[]): boolean {
  if (!isChainError(error, 'CLI_KUBECTL')) return false;
  const { reasons, codes, causes } = statusIn(error.payload.reason);
  return wanted.some((one) => [...reasons, ...codes, ...causes].includes(one));
}

/** Undefined if the user may not make the request. */
export const ifPermitted = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (failedWith(error, 'Forbidden')) return undefined;
    throw error;
  });

/** Undefined also if the API server does not answer, or fails in any other way. */
export const ifReadable = <T>(request: Promise<T>): Promise<T | undefined> =>
  request.catch((error: unknown) => {
    if (isChainError(error, 'CLI_KUBECTL')) return undefined;
    throw error;
  });
