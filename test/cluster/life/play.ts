import * as fc from 'fast-check';
import type { Summary } from '../../../cmd/kubectl-chain/audit/report/collect.ts';
import { COMPANY } from '../../../tools/playground/organisations.ts';
import { lives, type Act, type Life, type Reach } from '../../life/acts.ts';
import { live, type Outcome } from '../../life/life.ts';
import { allFindings, openFindings } from '../harness/findings.ts';
import { asAdmin } from '../harness/objects.ts';
import type { Company } from './company.ts';
import { NAMES, objectName } from './objects.ts';
import { RealWorld, type Periods } from './real-world.ts';

const HOUR_MS = 3_600_000;

/** No deadline passes during a life, so its course does not depend on the speed of the machine. */
export const TIMELESS: Periods = {
  executionMs: 4 * HOUR_MS,
  rollbackMs: 5 * HOUR_MS,
  finishMs: 900_000,
  reportMs: 4 * HOUR_MS,
};
/** The two periods differ by more than the usual margin. `reportMs` is the product's two minutes, and a slow probe. */
export const SHORT: Periods = { executionMs: 30_000, rollbackMs: 50_000, finishMs: 6_000, reportMs: 150_000 };

/** None is very short, because governing its namespace takes as long as several acts. */
export function drawLives(seed: number, count: number, maxActs: number, reach?: Reach): Promise<readonly Life[]> {
  const long = lives(maxActs, reach).filter(({ acts }) => acts.length >= maxActs / 2);
  return fc.sample<Life>(long, { seed, numRuns: count, plugins: [fc.unbiased()] });
}

/** Without the acts that wait, and without requests that observers report only after a minute. */
export function withoutTime({ acts, ...start }: Life): Life {
  const text = JSON.stringify(acts, (key, value: unknown) => (key === 'unstored' ? undefined : value));
  return { ...start, acts: (JSON.parse(text) as Act[]).filter(({ act }) => act !== 'wait') };
}

/**
 * Plays a life in a new namespace. Then members accept all that is left, and findings, `verify` and the report must agree.
 * @throws Error with each violation, and the journal.
 */
export async function play(company: Company, life: Life, periods: Periods): Promise<Outcome> {
  const since = new Date().toISOString();
  const world = new RealWorld(company, await company.newNamespace(), periods, life.setting);
  const outcome = await live(world, life);
  const colours = await wrongColours(company, world, life, since);
  await world.ratify();
  const problems = [
    ...colours,
    ...outcome.violations.map(({ claim, kind, act, detail }) => `act ${act}, ${claim}: ${kind}: ${detail}`),
    ...(await wrongFindings(company, world, life)),
    ...(await drifts(world)),
    // The report counts an attempt and its repetition as one change if they are quick enough.
    ...(JSON.stringify(life).includes('unstored') ? [] : await wrongNumbers(company, world, outcome)),
  ];
  await world.ungovern();
  await asAdmin(company.playground, 'DELETE', `/api/v1/namespaces/${world.namespace}`);
  if (problems.length > 0) throw new Error([...problems, '', ...outcome.journal, '', JSON.stringify(life)].join('\n'));
  return outcome;
}

async function wrongFindings({ committee }: Company, { namespace }: RealWorld, life: Life): Promise<readonly string[]> {
  const around = life.acts.flatMap((act) => (act.act === 'outage' || act.act === 'bypass' ? objectName(act.name) : []));
  const found = (await allFindings(committee.reader)).flatMap(({ objects }) => objects);
  return [
    ...(await openFindings(committee.reader)).map(({ kind, detail }) => `a finding is left: ${kind}: ${detail}`),
    ...found
      .filter((object) => object.namespace === namespace && !around.includes(object.name))
      .map(({ resource, name, reason }) => `a false finding: ${resource}/${name}: ${reason}`),
  ];
}

async function summaryOf(company: Company, ...flags: readonly string[]): Promise<Summary> {
  const { stdout, shown } = await company.run('alice', ['report', ...flags, '--output=jsonl']);
  return JSON.parse(stdout.split('\n')[0] ?? shown) as Summary;
}

/** What the life has left unsettled must colour its own namespace, and nothing that it did may colour another one. */
async function wrongColours(company: Company, { namespace }: RealWorld, life: Life, since: string): Promise<string[]> {
  const { committee } = company;
  const live = await Promise.all((await committee.liveProposals()).map((id) => committee.proposal(id)));
  const found = (await openFindings(committee.reader)).flatMap(({ objects }) => objects);
  const unsettled = [
    ...(live.some(({ config }) => config[0]?.type === 'breakglass-ratify') ? ['break-glass'] : []),
    ...(found.some((object) => object.namespace === namespace) ? ['finding'] : []),
  ];
  const causesIn = async (where: string): Promise<readonly string[]> =>
    (await summaryOf(company, `--namespace=${where}`, `--since=${since}`)).verdict.causes.map(
      ({ category }) => category,
    );
  const [own, others] = [await causesIn(namespace), await causesIn(COMPANY.governed)];
  // These are about the whole cluster, and a busy machine can cause them.
  const shared = [
    'gap',
    'unobserved',
    'incomplete',
    ...(life.acts.some(({ act }) => act === 'outage') ? ['finding'] : []),
  ];
  return [
    ...unsettled.filter((kind) => !own.includes(kind)).map((kind) => `an unsettled ${kind} does not colour the report`),
    ...others.filter((kind) => !shared.includes(kind)).map((kind) => `${kind} colours the report of another namespace`),
  ];
}

async function drifts(world: RealWorld): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const name of NAMES) {
    if ((await world.read(name)) === null) continue;
    const { outcome, reason } = await world.verify(name);
    if (outcome === 'DRIFT' || outcome === 'TAMPERED')
      problems.push(`all is accepted, but ${name} is ${outcome}: ${reason}`);
  }
  return problems;
}

async function wrongNumbers(
  company: Company,
  { namespace, ownWrites }: RealWorld,
  { stored }: Outcome,
): Promise<readonly string[]> {
  const { governed, bases, withoutSecondPerson } = await summaryOf(company, `--namespace=${namespace}`);
  const count = (right: string): number => stored.filter((one) => one === right).length;
  const numbers = [
    // The oracle counts only what went through the gate.
    ['governed changes', governed - ownWrites - (withoutSecondPerson['bypass'] ?? 0), stored.length],
    ['emergency changes', bases.emergency, count('break-glass')],
    ['changes under an access', bases.access, count('access')],
  ] as const;
  return numbers.flatMap(([what, reported, played]) =>
    reported === played ? [] : `the report has ${reported} ${what}, and the oracle ${played}`,
  );
}
