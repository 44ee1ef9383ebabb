import { STORE_KEY } from '../../../../src/modules/store/state-keys.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { CLUSTER, hashOf } from '../../../unit/app/test-chain.ts';
import { anchorOf, refusalOf } from '../../../unit/modules/store/reports.ts';
import type { Recorder, Scene } from '../recorder.ts';

/** The vote, an anchor, one that too few signed, and a batch that two nodes refuse. */
function store(chain: Recorder): void {
  if (chain.document(STORE_KEY) === null)
    chain.decide({ type: 'store-put', cluster: CLUSTER, importSha256: hashOf('import') });
  const { height } = chain.app.info();
  chain.send(anchorOf(chain, height));
  chain.must(chain.offer(anchorOf(chain, height + 1, 2)).txs.length, 0);
  const batch = hashOf(chain.fresh('batch'));
  chain.send(refusalOf(chain, 'alpha', batch), refusalOf(chain, 'beta', batch));
}

export const STORE: readonly Scene[] = [{ name: 'store', since: SINCE_VERSION.store, play: store }];
