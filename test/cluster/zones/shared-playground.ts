import { createNamespace } from '../harness/objects.ts';
import { withPlayground } from '../harness/with-playground.ts';

/** Everything in these namespaces needs two approvals. */
export const governing = (...namespaces: readonly string[]): object => ({
  clusters: ['*'],
  match: [{ namespaces }],
  require: { approvals: 2 },
});

/** The namespace `shop` is governed and closed, `dev` is open. Each scenario of `zones.test.ts` leaves the chain healthy, without open findings. */
export const world = withPlayground(
  { failClosed: 'governed', canary: { everyMs: 5_000 } },
  async ({ playground, committee }) => {
    for (const name of ['dev', 'shop']) await createNamespace(playground, name);
    await committee.enforce('shop', governing('shop'));
    await playground.installHooks();
  },
);
