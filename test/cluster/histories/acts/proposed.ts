import { proposalIn } from '../../harness/committee.ts';
import { plugin } from '../client.ts';
import { typeOf } from '../kinds/catalogue.ts';
import type { Act, Actor } from './actor.ts';
import { serverSideApply } from './writes.ts';

async function afterVotes(
  { run }: Actor,
  args: readonly string[],
  stdin: string,
  write: () => Promise<{ readonly ok: boolean }>,
): Promise<void> {
  if (!run.isGoverned) {
    await write();
    return;
  }
  const { stdout, stderr } = await plugin(run, ['propose', ...args, '--yes', '--output=name'], stdin);
  const { id } = await run.committee.approve(proposalIn(stdout + stderr), run.voters);
  run.journal.count('votes');
  if ((await write()).ok) await run.committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED');
}

/** The API server calls no webhook for admission configuration, so an honest user proposes each change of it first. */
export const PROPOSED: readonly Act[] = [
  {
    name: 'propose, then apply or delete',
    weight: 1,
    creates: true,
    async play(actor) {
      const { kind, name } = actor.subject;
      const manifest = actor.manifest();
      if (actor.random.chance(0.3) && (await actor.read()) !== undefined)
        return afterVotes(actor, ['delete', `${typeOf(kind)}/${name}`], '', () => actor.send('DELETE', actor.path));
      const args = ['change', '--filename=-', '--server-side', '--force-conflicts', '--field-manager=pipeline'];
      return afterVotes(actor, args, JSON.stringify(manifest), () => serverSideApply(actor, manifest));
    },
  },
];
