import type { ValidatorId } from '../../../../src/types/brand.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { ORGS, signerByKey } from '../../../unit/state-machine/test-chain.ts';
import { of } from '../../../unit/modules/committee/set-changes.ts';
import { cometVoteOf, moveOf, reportOf } from '../../../unit/modules/engine/moves.ts';
import { node, type Recorder, type Scene } from '../recorder.ts';

/** A move that too few are ready for, one that fails when it is due, then blocks and evidence on CometBFT, and the way back. */
function engine(chain: Recorder): void {
  chain.send(reportOf(chain, 'alpha'), reportOf(chain, 'beta'));
  chain.must(chain.configure('alpha', [moveOf(chain, 'cometbft')]), 'REFUSED GOVERNANCE_ENGINE_NOT_READY');
  chain.send(reportOf(chain, 'gamma'));
  chain.must(chain.configure('alpha', [moveOf(chain, 'cometbft')]));
  chain.send(reportOf(chain, 'gamma', null));
  chain.must(chain.carry(chain.newest), 'FAILED');
  chain.send(reportOf(chain, 'gamma'), reportOf(chain, 'delta'));
  chain.decide(moveOf(chain, 'cometbft'));
  const signer = signerByKey(of(chain, 'gamma').voteKey);
  const [first, second] = [cometVoteOf(chain, 'a', {}, signer), cometVoteOf(chain, null, {}, signer)];
  chain.send({ kind: 'evidence', ...node('alpha'), validator: 'gamma' as ValidatorId, first, second });
  chain.decide(moveOf(chain, 'embedded'));
  chain.send(...ORGS.map((org) => reportOf(chain, org, null)));
}

export const ENGINE: readonly Scene[] = [{ name: 'engine', since: SINCE_VERSION.engines, play: engine }];
