import { nativeBackend } from '../../crypto/index.ts';
import { userBindingKey } from '../../execution/state-keys.ts';
import type { BreakGlassRefundPayload } from '../../modules/emergency/types.ts';
import { stateDocument } from '../../replica/state-document.ts';
import type { ClusterId } from '../../types/brand.ts';
import type { Key } from '../ports.ts';
import type { MainState } from './governance.ts';
import { BUILT_IN, parseKey, REGISTRY } from './keys.ts';
import { recentRecords, type MainLeaves } from './recent-records.ts';

/** The use of break-glass that admitted the newest change of the object at this key, if there is one. */
export function lastBreakGlassUse(
  main: MainState,
  leaves: MainLeaves,
  cluster: ClusterId,
  key: Key,
): Pick<BreakGlassRefundPayload, 'owner' | 'record'> | undefined {
  const parsed = key.startsWith(REGISTRY) ? parseKey(key) : undefined;
  if (parsed === undefined) return undefined;
  const { folder, namespace, name } = parsed;
  const [customGroup = '', plural = ''] = folder.split('/');
  const { group, resource } = BUILT_IN.get(folder) ?? { group: customGroup, resource: plural };
  const [newest] = recentRecords(main, leaves, { cluster, group, resource, namespace, name }, Date.now());
  if (newest?.basis.kind !== 'break-glass') return undefined;
  const { user } = newest.attestation.attributes;
  const owner = stateDocument(main, userBindingKey(nativeBackend.sha256, cluster, user))?.org;
  return owner && { owner, record: Number(newest.use.id) };
}
