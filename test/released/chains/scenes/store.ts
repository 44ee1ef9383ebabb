import { STORE_KEY } from '../../../../src/modules/store/state-keys.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';
import { hashOf, ORGS } from '../../../unit/state-machine/test-chain.ts';
import { anchorOf, doubleSigningOf, refusalOf } from '../../../unit/modules/store/reports.ts';
import { HOUR_MS, node, person, versionOf, type Recorder, type Scene } from '../recorder.ts';

const observers = ORGS as readonly string[] as OrgId[];
const hooks = observers.slice(0, 2).map((org) => ({ name: org, orgs: [org] }));
const cluster = { name: 'kept' as ClusterId, uid: '', hooks, observers };

/** The vote, one that would leave too few hooks, an anchor, one that too few signed, a batch that two nodes refuse, and double signing. */
function store(chain: Recorder): void {
  if (chain.document(STORE_KEY) === null)
    chain.decide(
      { type: 'cluster-put', cluster, replaces: null },
      { type: 'store-put', cluster: cluster.name, importSha256: hashOf('import') },
    );
  const fewer = {
    type: 'cluster-put',
    cluster: { ...cluster, hooks: hooks.slice(1) },
    replaces: versionOf(cluster),
  } as const;
  chain.must(chain.configure('alpha', [fewer]), 'REFUSED GOVERNANCE_CONFIG_INVALID');
  const { height } = chain.app.info();
  chain.send(anchorOf(chain, height));
  chain.must(chain.offer(anchorOf(chain, height + 1, 2)).txs.length, 0);
  const batch = hashOf(chain.fresh('batch'));
  chain.send(refusalOf(chain, 'alpha', batch), refusalOf(chain, 'beta', batch));
  chain.send(doubleSigningOf(chain, height));
}

/** The store refuses the only use of a break-glass, and the second attempt passes. */
function refund(chain: Recorder): void {
  const [ann, user] = [person('beta'), chain.fresh('on-call')];
  chain.decide({ type: 'binding-put', binding: { cluster: cluster.name, user, ...ann }, replaces: null });
  chain.offer({ kind: 'cluster-key', ...node('alpha'), cluster: cluster.name, keyId: hashOf('cluster key') });
  const match = [{ resources: [{ group: 'apps', resource: 'deployments' }] }];
  const open = { cluster: cluster.name, match, incident: 'INC-8', forMs: HOUR_MS, uses: 1 };
  chain.send({ kind: 'breakglass', ...ann, nonce: chain.fresh('n'), open });
  const attempt = () => chain.review(chain.change({ cluster: cluster.name, user }), ['alpha', 'beta']);
  chain.send({ kind: 'breakglass-refund', ...node('gamma'), owner: ann.org, record: attempt().leaf });
  chain.must(attempt().result.code, 'GOVERNANCE_BREAK_GLASS');
  chain.must(chain.carry(chain.newest), 'EXECUTED');
}

export const STORE: readonly Scene[] = [
  { name: 'store', since: SINCE_VERSION.store, play: store },
  { name: 'refund of break-glass', since: SINCE_VERSION.storeUsers, play: refund },
];
