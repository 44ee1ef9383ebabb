import { utf8Decode, utf8Encode } from '../codec/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { SharedProgress } from '../notify/shared-progress.ts';
import type { ValidatorId } from '../types/brand.ts';
import { NodeApiBackend } from './api-backend.ts';
import { MEMBERS_BODY_METHOD } from './readers/body-readers.ts';
import type { Duty } from './replicas/duty.ts';
import { CONFIRMATIONS_METHOD } from '../../webhook/confirm/messages.ts';
import { serveSpooled } from '../../webhook/ledger/earlier-writes.ts';
import type { HookService } from './hook-service.ts';
import type { ObserverService } from './observer-service.ts';
import type { OffChain } from './off-chain.ts';
import type { ReplicaPeers } from './replicas/peers.ts';
import type { ValidatorDuties } from './validator-duties.ts';
import { COPIES_METHOD } from '../replica/copies/messages.ts';
import { decodeSetsRequest, encodeSets } from '../replica/blocks/validator-sets.ts';

/** Maximum number of validator sets in one answer to a peer. */
const SETS_MAX = 100;

interface Responders {
  readonly offChain: OffChain;
  readonly validator: ValidatorDuties;
  readonly hook: HookService;
  readonly backend: NodeApiBackend;
  readonly replicas: ReplicaPeers;
  readonly duty: Duty;
  readonly observers: readonly ObserverService[];
  readonly notified: SharedProgress;
}

/** Answers requests of peers that are not about blocks. Throws API_NOT_FOUND, and errors of each part. */
export async function servePeer(
  { offChain, validator, backend, duty, notified, observers, hook, replicas }: Responders,
  from: ValidatorId,
  method: string,
  request: Uint8Array,
): Promise<Uint8Array> {
  switch (method) {
    case 'body':
      return offChain.bodies.serve(offChain.orgOf(from), request);
    case MEMBERS_BODY_METHOD:
      return offChain.readers.serve(offChain.orgOf(from), request);
    case COPIES_METHOD:
      return offChain.copies.serve(from, request);
    case 'command-line':
      return offChain.commandLines.serve(offChain.orgOf(from), request);
    case 'cluster-key':
      return offChain.clusterKeys.serve(offChain.orgOf(from), request);
    case 'has-spooled':
    case 'until-recorded':
      return serveSpooled(hook.spooledFor(offChain.orgOf(from)), method, request);
    case CONFIRMATIONS_METHOD:
      hook.confirmations.serve(from, request);
      return new Uint8Array();
    case 'last-backups':
      return offChain.lastBackups.serve(from, request);
    case 'handover':
      return validator.handovers.serve(request);
    case 'validator-sets':
      return encodeSets(backend.handovers(decodeSetsRequest(request), SETS_MAX));
    case 'cosign':
      return validator.checkpoints.serve(request);
    case 'duty':
      return duty.serve();
    case 'status':
      return replicas.serveStatus(from);
    case 'observer-view': {
      // Only replicas ask, and a chain that has them has no other organisation.
      const observer = observers.find(({ clusterName }) => duty.isShared && clusterName === utf8Decode(request));
      return utf8Encode(JSON.stringify(observer?.view() ?? null));
    }
    case 'notified':
      // On a chain of several companies, another one may have the name of a replica.
      if (!duty.isShared) throw new ChainError('API_NOT_FOUND', { what: `method ${method}` });
      return notified.serve(from, request);
    default:
      throw new ChainError('API_NOT_FOUND', { what: `method ${method}` });
  }
}
