import { ChainError } from '../../../src/errors/chain-error.ts';
import type { Terms } from '../../../src/types/grant.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { zonedTime } from '../output/zoned-time.ts';
import { printable } from '../terminal/printable.ts';

/** Whether the terms have a window or an applier. */
export const isRestricted = ({ notBeforeMs, notAfterMs, applier }: Terms = {}): boolean =>
  (notBeforeMs ?? notAfterMs ?? applier) !== undefined;

/** Empty for terms that are not restricted. */
export function restrictionText({ notBeforeMs, notAfterMs, applier }: Terms = {}): string {
  return [
    ...(notBeforeMs === undefined ? [] : [`not before ${zonedTime(notBeforeMs)}`]),
    ...(notAfterMs === undefined ? [] : [`not after ${zonedTime(notAfterMs)}`]),
    ...(applier === undefined ? [] : [`only by user ${printable(applier)}`]),
  ].join(', ');
}

/** Throws CLI_OTHER_APPLIER. */
export async function checkApplier(kube: KubeApi, { applier }: Terms = {}): Promise<void> {
  if (applier === undefined) return;
  const { username } = await kube.whoAmI();
  if (username !== applier)
    throw new ChainError('CLI_OTHER_APPLIER', { applier: printable(applier), user: printable(username) });
}
