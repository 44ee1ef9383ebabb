import { parse, stringify } from 'yaml';
import { generateSeed, signerFromSeed } from '../../../src/crypto/index.ts';
import { proposalIn } from '../../cluster/harness/committee.ts';
import { AS_ALICE, AS_BOB } from './commands.ts';
import { numbers } from './company.ts';
import type { Stopwatch } from './stopwatch.ts';

interface PeopleFile {
  readonly teams: Readonly<Record<string, string[]>>;
  readonly people: object[];
}

/** Proposes a file in which the company has grown to `total` people, and withdraws it. A proposal takes as many of them as fit. */
export async function timePeople(watch: Stopwatch, total: number): Promise<void> {
  const present = await watch.command('members export', 'chain members export --context=alice');
  await watch.command('propose people --check', 'chain propose people -f - --check --context=alice', {
    stdin: present,
  });
  const file = parse(present) as PeopleFile;
  const teams = Object.values(file.teams);
  for (const i of numbers(file.people.length, total)) {
    const name = `joiner-${i}`;
    const { publicKey: key } = signerFromSeed(generateSeed());
    file.people.push({ name, key, user: `${name}@acme.example`, chat: `U${String(i).padStart(9, '0')}` });
    teams[i % teams.length]?.push(name);
  }
  const propose = `chain propose people -f - --yes -o=name ${AS_ALICE}`;
  const id = proposalIn(await watch.command('propose people', propose, { stdin: stringify(file) }));
  await watch.command('show of the people', `chain show proposal/${id} ${AS_BOB}`);
  await watch.run(`chain withdraw ${id} --yes ${AS_ALICE}`);
}
