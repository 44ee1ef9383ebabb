import { entry } from '../define.ts';

type Nothing = Record<never, never>;

/** People read these on a telephone, perhaps without a login. So none repeats text of a request, or names a node. Only a stale review has the status 409. */
export const pageErrors = {
  PAGE_NOT_REGISTERED: entry<Nothing>(
    503,
    () => 'this voting page is not registered on the chain, or its key is frozen',
    'Vote in a terminal for now. If the page is new, its administrator registers it: kubectl chain propose page URL -f page.descriptor.json',
  ),
  PAGE_NO_NODE: entry<Nothing>(
    503,
    () => 'the page cannot get a verified, up-to-date answer from the chain',
    'Try again in a minute. If this lasts, tell the administrator of the page, whose log has the reason.',
  ),
  PAGE_OUTCOME_UNKNOWN: entry<Nothing>(
    503,
    () => 'the chain has not confirmed your request yet, but may still record it',
    'Wait a minute, and reload the page to see whether it counts.',
  ),
  PAGE_BAD_REQUEST: entry<Nothing>(400, () => 'the request is malformed', 'Reload the page, and try again.'),
  PAGE_NOT_FOUND: entry<Nothing>(404, () => 'there is nothing at this address', 'Check the link that you opened.'),
  PAGE_ORIGIN: entry<{ url: string }>(
    403,
    (p) => `passkeys work only at ${p.url}, and this request came from another address`,
    'Open the page at that address.',
  ),
  PAGE_LOGIN_NEEDED: entry<Nothing>(
    401,
    () => 'you are not logged in, or your passkey no longer counts',
    'Unlock the page with your passkey.',
  ),
  PAGE_LOGIN_REFUSED: entry<Nothing>(
    403,
    () => 'this passkey does not belong to a member',
    'If it is new, confirm it in your terminal, or wait for the vote on your invitation. Otherwise choose another passkey, or add one: kubectl chain keys passkey',
  ),
  PAGE_TICKET: entry<Nothing>(400, () => 'this request has expired, or was already used', 'Try again.'),
  PAGE_SIGNATURE: entry<Nothing>(
    403,
    () => 'the chain cannot accept the signature of this passkey',
    'Choose your newest passkey for this page, and confirm with your fingerprint, face or PIN. If that fails too, use another browser or password manager.',
  ),
  PAGE_KEY_TYPE: entry<Nothing>(
    422,
    () => 'this passkey is not an ECDSA key on the curve P-256',
    'Open the link again, and save the passkey on another device or in another password manager.',
  ),
  PAGE_STALE: entry<Nothing>(
    409,
    () => 'the proposal has changed since this review was shown, so your vote was not sent',
    'Read the new review, and vote again.',
  ),
  PAGE_REASON: entry<{ max: number }>(
    422,
    (p) => `a rejection needs a reason of at most ${p.max} characters`,
    'Tell the author what must change.',
  ),
  PAGE_LINK: entry<{ problem: string }>(
    403,
    (p) => `this link ${p.problem}`,
    'If you have a terminal, get a new one: kubectl chain keys passkey. Otherwise ask the colleague who invited you.',
  ),
  PAGE_REFUSED: entry<{ why: string }>(422, (p) => p.why, 'Nothing has changed.'),
  PAGE_BUSY: entry<Nothing>(
    429,
    () => 'the page has too many requests to answer',
    'Wait a few seconds, and try again.',
  ),
  PAGE_REVIEW_COSTLY: entry<{ proposal: number }>(
    503,
    (p) => `the review of proposal/${p.proposal} is too large for this page, or took too long`,
    'Try again later, or review it in a terminal: kubectl chain vote',
  ),
  PAGE_INTERNAL: entry<Nothing>(
    500,
    () => 'the page has failed',
    'Try again. If it fails again, tell the administrator of the page, whose log has the reason.',
  ),
} as const;
