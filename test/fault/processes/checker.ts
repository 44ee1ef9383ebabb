import { describe, expect, it } from 'vitest';
import { expectOneLogWith } from '../harness/checks.ts';
import { Load } from '../harness/load.ts';
import { committee } from './one-committee.ts';

describe('the check after a kill', () => {
  it('finds changes that were allowed before they were durable', async () => {
    await Promise.all(committee.nodes.map(({ org }) => committee.rerun(org, 'skips-wal', 'store-loses-writes')));
    await Promise.all(committee.nodes.map((node) => node.ready()));
    const load = new Load(committee, 'lost', 4);
    try {
      await load.progress(3);
      await Promise.all(committee.nodes.map((node) => node.kill()));
    } finally {
      await load.stop();
    }
    await Promise.all(committee.nodes.map((node) => node.start()));
    await Promise.all(committee.nodes.map((node) => node.ready()));
    await committee.mustChange('after');
    await expect(expectOneLogWith(committee, load.changes)).rejects.toThrow(/record \d+, allowed by/);
  });
});
