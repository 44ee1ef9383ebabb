import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import type { ClusterId, OrgId } from '../../../src/types/brand.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import {
  startPlayground,
  type CompanyOptions,
  type Playground,
  type PlaygroundOptions,
} from '../../../tools/playground/playground.ts';
import { isOnStore } from '../../tiers.ts';
import { Committee } from './committee.ts';

const START_TIMEOUT_MS = 300_000;
const STOP_TIMEOUT_MS = 90_000;

/** Many policies of the tests exclude this user. The store honours that only at the API server of the user's organisation. */
const bindAdmin = ({ state }: Playground) =>
  ({
    type: 'binding-put',
    binding: { cluster: CLUSTER_NAME as ClusterId, user: 'admin', org: state.nodes[0]?.org as OrgId, member: null },
    replaces: null,
  }) as const;

/** What `npm run test:store` and `npm run test:cometbft` change for every playground. */
export const variant: Pick<PlaygroundOptions, 'store' | 'engine'> = {
  ...(isOnStore && { store: 'chain' }),
  ...(process.env['PLAYGROUND_ENGINE'] === 'cometbft' && { engine: 'cometbft' }),
};

export interface World {
  readonly playground: Playground;
  readonly committee: Committee;
}

/** The README's installation, for all tests of a file: alice, bob and carol of acme, two of whom must sign in `shop`. It has no variants. */
export function withCompany(
  options: Omit<CompanyOptions, 'dir'> = {},
  prepare?: (world: World) => Promise<void>,
): World {
  return withPlayground({ company: {}, ...options }, prepare);
}

/** One playground for all tests of a file, deleted at the end. `prepare` runs once, before the first test. */
export function withPlayground(
  options: Omit<PlaygroundOptions, 'dir'> = {},
  prepare: (world: World) => Promise<void> = async () => {},
): World {
  let world: World | undefined;
  let dir: string | undefined;

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-cluster-'));
    const playground = await startPlayground({ ...variant, ...options, dir });
    world = { playground, committee: new Committee(playground) };
    if (isOnStore && !options.company) await world.committee.decide([bindAdmin(playground)]);
    await prepare(world);
  }, START_TIMEOUT_MS);

  afterAll(async () => {
    world?.committee.close();
    await world?.playground.stop();
    // KEEP_PLAYGROUND=1 keeps the logs, to find the reason of a failure.
    if (dir !== undefined && process.env['KEEP_PLAYGROUND'] === undefined)
      rmSync(dir, { recursive: true, force: true });
  }, STOP_TIMEOUT_MS);

  const started = (): World => {
    if (world === undefined) throw new Error('the playground did not start');
    return world;
  };
  return {
    get playground() {
      return started().playground;
    },
    get committee() {
      return started().committee;
    },
  };
}
