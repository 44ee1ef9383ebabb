import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { HELM, HOOK, Shop, V1 } from '../../../unit/modules/admission/grants/shop.ts';
import { policyFor, type Recorder, type Scene } from '../recorder.ts';

function twoPushes(chain: Recorder): void {
  const change = chain.change();
  for (const digit of ['1', '2']) {
    const source = { url: 'https://git.example.org/shop/pull/7', commit: digit.repeat(40) };
    chain.must(chain.propose('alpha', [change], { source }));
    chain.must(chain.withdraw('alpha', chain.approve(chain.newest)));
  }
}

/** Two pull requests share a hook. Both are approved, and the hook passes from the one that is withdrawn to the one that is merged. */
function rivals(chain: Recorder): void {
  const name = chain.fresh('chart');
  const spec = policyFor('*', { match: [{ names: [`${name}-*`] }], binding: 'result' });
  chain.decide({ type: 'policy-put', name, spec, replaces: null });
  const shop = new Shop({ chain, prefix: `${name}-` });
  const approve = (pull: number, object: Shop['settings']): number => {
    shop.source = `https://git.example.org/shop/pull/${pull}`;
    return shop.approve(
      [
        [shop.migration, HOOK],
        [object, V1],
      ],
      { ...HELM, helm: { ...HELM.helm, name } },
    );
  };
  const rival = approve(8, shop.firewall);
  const earlierPush = approve(9, shop.database);
  const merged = approve(9, shop.settings);
  chain.must(chain.proposal(earlierPush).endCode, 'GOVERNANCE_RELEASE_REPLACED');
  for (const id of [rival, merged]) chain.must(chain.proposal(id).unused, 'READY');
  chain.must(chain.withdraw('alpha', rival));
  const { isAdmitted, proposal } = shop.migration.request(HOOK);
  chain.must(isAdmitted && proposal, merged);
  chain.must(shop.ask(shop.settings, V1), 'apply');
  const { digest } = chain.policies().find((policy) => policy.name === name)!;
  chain.decide({ type: 'policy-delete', name, replaces: digest });
}

export const PULL_REQUESTS: readonly Scene[] = [
  { name: 'a pull request gives up its approvals', since: SINCE_VERSION.pullRequests, play: twoPushes },
  { name: 'rival pull requests of a Helm release', since: SINCE_VERSION.pullRequests, play: rivals },
];
