import type { Playground } from '../../../tools/playground/playground.ts';
import { withPlayground } from '../harness/with-playground.ts';

/** The scenarios of `approvals.test.ts` use it one after the other. Each has its own policies and namespaces. */
export const world = withPlayground({ steady: true });

export const plugin: Playground['chain'] = (...args) => world.playground.chain(...args);
