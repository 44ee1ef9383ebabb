import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { StatusJson } from '../../cmd/kubectl-chain/installation/status/status-json.ts';
import { mustRunPlugin, runPlugin } from '../../tools/playground/run-plugin.ts';
import { expectSoundFolders } from './harness/checks.ts';
import { Committee, type FaultNode } from './harness/committee.ts';
import { Governing, prepareJoiner, readerFromGenesis } from './harness/governing.ts';
import { Load } from './harness/load.ts';

const TIMEOUT_MS = 240_000;

let committee: Committee;
let joiner: FaultNode;
let governing: Governing;

beforeAll(async () => {
  committee = await Committee.found(4);
  joiner = await prepareJoiner(committee);
  governing = new Governing(committee);
  await committee.start();
}, TIMEOUT_MS);

afterAll(async () => {
  governing.close();
  await joiner.close();
  await committee.close();
}, TIMEOUT_MS);

/** The status that a user sees who was given only the genesis, and the certificates of the founders. */
async function statusFromGenesis(): Promise<string> {
  const { founded, nodes } = committee;
  const home = join(joiner.files.nodeDir, 'home-of-a-user');
  const [env, authorities] = [{ KUBECTL_CHAIN_HOME: home }, `${home}.crt`];
  writeFileSync(authorities, nodes.map(({ org }) => founded.apiCa(org)).join('\n'));
  await mustRunPlugin(['trust', 'add', 'fault', '--genesis', joiner.files.genesis, '--ca-bundle', authorities], {
    env,
  });
  const { stdout } = await runPlugin(['status', '-o=json'], { env });
  const found = JSON.parse(stdout) as StatusJson;
  return `${found.quorum}/${found.validators}, ${found.nodes.filter(({ reachable }) => reachable).length} of ${found.nodes.length} answer`;
}

describe('P3, P7, P8: four validators become five, and four again, while changes are made', () => {
  it(
    'and no allowed change is lost, all nodes agree, and a reader that knows only the genesis can follow',
    async () => {
      const load = new Load(committee, 'sets', 2);
      load.pauseMs = 100;
      await load.progress(10);

      // The descriptor contains keys that its author does not have.
      const altered = JSON.parse(readFileSync(joiner.files.descriptor, 'utf8')) as { signatures: object[] };
      const stolen = JSON.stringify({ ...altered, signatures: altered.signatures.slice(1) });
      await expect(governing.propose([{ type: 'validator-join', descriptor: stolen, replaces: null }])).rejects.toThrow(
        'is not signed by key',
      );

      await governing.join(joiner, 1);
      expect((await governing.reader.validatorSets()).map(({ validators }) => validators.length)).toEqual([4, 5]);
      expect(await statusFromGenesis()).toBe('4/5, 5 of 5 answer');
      await load.progress(10);

      // Five validators tolerate one fault, so without one of the old ones the fifth must vote.
      const away = committee.nodes[3] as FaultNode;
      await away.kill();
      await load.progress(10);
      await away.start();
      await away.ready();

      await governing.remove(joiner.org, 2);
      await load.progress(10);
      await load.stop();

      await committee.agreed();
      expect(await statusFromGenesis()).toBe('3/4, 4 of 4 answer');
      const stranger = readerFromGenesis(committee);
      const sets = await stranger.validatorSets();
      expect(sets.map(({ validators: members, isHandedOver }) => [members.length, isHandedOver])).toEqual([
        [4, true],
        [5, true],
        [4, true],
      ]);
      const index = load.allowed.flatMap(({ answers }) => answers.flatMap(({ leaf }) => leaf ?? []));
      expect(await stranger.leaves([...new Set(index)])).toHaveLength(new Set(index).size);
      expect(stranger.liars).toEqual([]);
      expect(await stranger.freshness()).toMatchObject({ isFresh: true });
      stranger.close();

      expect((await joiner.stop()).code).toBe(0);
      expect((await joiner.fsck()).problems).toEqual([]);
      await expectSoundFolders(committee);
    },
    TIMEOUT_MS,
  );
});
