import type { Terms } from '../../types/grant.ts';

/** The window and the applier in words, for a terminal, a refusal or a chat. Empty if there is neither. */
export function describeRestriction(
  terms: Terms | undefined,
  time: (ms: number) => string,
  escape: (user: string) => string = (user) => user,
): string {
  const { notBeforeMs, notAfterMs, applier } = terms ?? {};
  return [
    ...(notBeforeMs === undefined ? [] : [`not before ${time(notBeforeMs)}`]),
    ...(notAfterMs === undefined ? [] : [`not after ${time(notAfterMs)}`]),
    ...(applier === undefined ? [] : [`only by user ${escape(applier)}`]),
  ].join(', ');
}
