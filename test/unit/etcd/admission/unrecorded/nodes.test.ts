import { beforeEach, test } from 'vitest';
import type { Plain } from '../../../change/reviews.ts';
import { withMetadata, withSpec } from '../signer.ts';
import { deletionOf, needsRecord, node, passes, startSigner, store } from './stored-objects.ts';

beforeEach(() => startSigner());

test('a Node gets only the taints of its conditions, and keeps what people gave it', async () => {
  const tainted = (key: string) => withSpec(node, { taints: [{ key, effect: 'NoExecute' }] });
  const labelled = (more: Plain) => withMetadata(node, { labels: { pool: 'a', ...more } });
  await passes(node);
  store(node);
  await passes(
    labelled({ 'topology.kubernetes.io/zone': 'z', 'csi.example.com/rack': 'r' }),
    withSpec(node, { podCIDR: '10.0.0.0/24' }),
  );
  await needsRecord(
    ...['any', 'node.kubernetes.io/unreachable', 'node.kubernetes.io/out-of-service'].map(tainted),
    labelled({ pool: 'b' }),
    labelled({ 'node-role.kubernetes.io/control-plane': '' }),
    withSpec(node, { unschedulable: true }),
    deletionOf(node),
  );
  store({ ...node, status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } });
  await passes(tainted('node.kubernetes.io/unreachable'));
  store(tainted('dedicated'));
  await needsRecord(node);
});
