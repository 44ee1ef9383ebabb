import { FENCE_TICK } from '../../../../src/modules/clock/tick.ts';
import {
  agree,
  closeEpoch,
  companyGenesis,
  grown,
  idOf,
  leave,
  replicasPut,
} from '../../../unit/modules/committee/replicas.ts';
import { settled } from '../../../unit/modules/committee/set-changes.ts';
import { changeOf, persisted } from '../../../unit/state-machine/test-chain.ts';
import { Recorder } from '../recorder.ts';

/** Only a chain of one organisation can have replicas, so they have a recording of their own. */
export function companyWithReplicas(appVersion: number): Recorder {
  const chain = new Recorder(appVersion, companyGenesis({ appVersion, params: { receipts: true } }));
  chain.scene = 'the company grows to four replicas';
  chain.must(grown(chain.ready()).app.validators().length, 4);

  chain.scene = 'a change passes four different replicas';
  const change = changeOf('a new image');
  chain.review(change, [idOf(1)]);
  const id = chain.newest;
  chain.held(id, [idOf(2)]);
  for (const member of ['ann', 'bob']) chain.must(chain.vote('alpha', id, { member }));
  const { leaf, result } = chain.review(change, [idOf(3)]);
  chain.must(result.decision, 'ADMITTED');
  chain.must(chain.observe(idOf(0), [persisted(leaf)]));
  chain.send({ kind: 'tick', node: idOf(1), id: FENCE_TICK, dueMs: chain.nowMs, height: chain.app.info().height });

  chain.scene = 'the company goes back to one node';
  agree(chain, replicasPut(chain, []));
  closeEpoch(chain);
  for (const replica of [3, 1, 2]) {
    chain.must(leave(chain, replica));
    closeEpoch(settled(chain));
  }
  return chain;
}
