/** P1, P4: a random history of honest acts causes no finding, no DRIFT and no refusal; each write around the gate among them is found or refused. */
import * as z from 'zod';
import { playHistory } from '../cluster/histories/history.ts';
import { SEED } from '../seed.ts';

const settings = z.object({
  SOAK_HISTORIES_ACTS: z.coerce.number().int().min(300).default(10_000),
  SOAK_HISTORIES_ORGS: z.coerce
    .number()
    .pipe(z.literal([1, 4]))
    .default(4),
  SOAK_HISTORIES_ROUNDS: z
    .string()
    .regex(/^\d+(?:,\d+)*$/, 'give numbers of rounds, such as 0,1')
    .transform((list) => list.split(',').map(Number))
    .optional(),
  SOAK_HISTORIES_STORES: z
    .string()
    .default('etcd,chain')
    .transform((list) => list.split(','))
    .pipe(z.array(z.enum(['etcd', 'chain']))),
});

export async function soak(): Promise<Readonly<Record<string, number>>> {
  const {
    SOAK_HISTORIES_ACTS: acts,
    SOAK_HISTORIES_ORGS: orgs,
    SOAK_HISTORIES_ROUNDS: rounds,
    SOAK_HISTORIES_STORES: stores,
  } = settings.parse(process.env);
  const figures: Record<string, number> = { seed: SEED, orgs };
  const failed: string[] = [];
  for (const store of stores) {
    try {
      const history = { store, seed: SEED, acts, orgs, rounds };
      const counts = await playHistory(history, (line) => console.error(`${store}, ${line}`));
      for (const [name, count] of Object.entries(counts)) figures[`${store} ${name}`] = count;
    } catch (error) {
      console.error((error as Error).message);
      failed.push(store);
    }
  }
  if (failed.length > 0) throw new Error(`seed ${SEED} fails on ${failed.join(' and ')}; the failures are above`);
  return figures;
}
