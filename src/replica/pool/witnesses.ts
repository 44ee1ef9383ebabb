import { setTimeout as sleep } from 'node:timers/promises';
import type { Application } from '../../ports/application.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { ClusterId, OrgId } from '../../types/brand.ts';
import type { ChangeAttestation } from '../../types/change.ts';
import type { Mempool } from './mempool.ts';

const checkMs = 50;

interface Deps {
  readonly org: OrgId;
  readonly app: Pick<Application, 'info'> & Pick<LedgerReader, 'cluster' | 'pairHash' | 'waitingOrgs'>;
  readonly mempool: Pick<Mempool, 'witnessesOf'>;
}

/** Whether an organisation of another webhook attests the same change, in the mempool or in the log. Checks until it does, or until the time limit. */
export async function witnessed(
  { org, app, mempool }: Deps,
  cluster: ClusterId,
  attestation: ChangeAttestation,
  limitMs: number,
): Promise<boolean> {
  const untilMs = performance.now() + limitMs;
  for (;;) {
    if (witnessesOf({ org, app, mempool }, cluster, attestation).ofOthers) return true;
    if (performance.now() >= untilMs) return false;
    await sleep(checkMs);
  }
}

/** Whether the same change is attested, in the mempool or in the log, by this node's own webhook, and by another one. */
export function witnessesOf(
  { org, app, mempool }: Deps,
  cluster: ClusterId,
  attestation: ChangeAttestation,
): { readonly ofOwn: boolean; readonly ofOthers: boolean } {
  const pair = app.pairHash(attestation);
  const found: readonly string[] = [...mempool.witnessesOf(pair), ...app.waitingOrgs(pair, app.info().timeMs)];
  const hooks = (app.cluster(cluster)?.hooks ?? []).filter(({ orgs }) => orgs.some((one) => found.includes(one)));
  const isOwn = ({ orgs }: { readonly orgs: readonly OrgId[] }): boolean => orgs.includes(org);
  return { ofOwn: hooks.some(isOwn), ofOthers: !hooks.every(isOwn) };
}

/** Whether this node's attestation of the change waits in the log for a webhook that has none, not even in the mempool. */
export function lacksWitness({ org, app, mempool }: Deps, attestation: ChangeAttestation): boolean {
  const pair = app.pairHash(attestation);
  const waiting = app.waitingOrgs(pair, app.info().timeMs);
  const found: readonly string[] = [...mempool.witnessesOf(pair), ...waiting];
  const hooks = app.cluster(attestation.attributes.cluster)?.hooks ?? [];
  return waiting.includes(org) && hooks.some(({ orgs }) => !orgs.some((one) => found.includes(one)));
}
