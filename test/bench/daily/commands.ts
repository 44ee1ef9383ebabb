/** What people type in a day. Each function is one round. */
import { randomUUID } from 'node:crypto';
import { proposalIn } from '../../cluster/harness/committee.ts';
import { deployment, UNGOVERNED } from './history.ts';
import type { Stopwatch } from './stopwatch.ts';

const GET = 'kubectl get';
const APPLY = 'kubectl apply, ungoverned';

export const AS_ALICE = '--context=alice --key=alice';
export const AS_BOB = '--context=bob --key=bob';
const READER = '--context=alice';

/** A step that writes is compared with a write. */
export const peerOf = (subject: string): string =>
  /^(?:kubectl apply|propose (?:change|people)$|approve|page: vote)/.test(subject) ? APPLY : GET;

let lastTag = 0;

/** No two calls give the same change. */
export const nextManifest = (namespace: string, name: string): { readonly stdin: string } => ({
  stdin: JSON.stringify(deployment(namespace, name, (lastTag += 1))),
});

export async function timePeers(watch: Stopwatch): Promise<void> {
  await watch.command(GET, `get deployments -n=shop ${READER}`);
  await watch.command(APPLY, `apply -f - ${READER}`, nextManifest(UNGOVERNED, 'web'));
}

/** One change from its proposal to its record. It needs no history, and no feature that the last release lacks. */
export async function timeOneChange(watch: Stopwatch): Promise<void> {
  const web = nextManifest('shop', 'web');
  const propose = `chain propose change -f - --reason=SHOP-7 --yes -o=name ${AS_ALICE}`;
  const id = proposalIn(await watch.command('propose change', propose, web));
  await watch.command('proposals', `chain proposals ${READER}`);
  await watch.command('show', `chain show proposal/${id} ${AS_BOB}`);
  await watch.command('approve', `chain approve ${id} --yes ${AS_BOB}`);
  await watch.run(`chain approve ${id} --yes --context=carol --key=carol`);
  await watch.command('kubectl apply, approved', `apply -f - ${READER}`, web);
  await watch.command('status', `chain status ${READER}`);
  await watch.command('audit', `chain audit -n=shop ${READER}`);
}

/** Needs the history of a company, and `timeOneChange` before it. */
export async function timeOtherCommands(watch: Stopwatch): Promise<void> {
  const refused = { ...nextManifest('shop', 'other'), mayRefuse: true };
  const id = proposalIn(await watch.command('kubectl apply, refused', 'apply -f - --context=carol', refused));
  await watch.run(`chain withdraw ${id} --yes --context=carol --key=carol`);
  const newest = 'deployment/web -n=shop --decision=ADMITTED --limit=1 -o=jsonpath={.items[0].index}';
  const record = Number.parseInt(await watch.run(`chain audit ${newest} ${READER}`), 10);
  const lines = {
    'proposals --awaiting-me': `proposals --awaiting-me ${AS_BOB}`,
    'proposals --state OPEN': `proposals --state=OPEN --limit=500 ${READER}`,
    'proposals --mine': `proposals --mine --key=dev3 ${READER}`,
    version: `version ${READER}`,
    'who-can': `who-can shop ${READER}`,
    'audit of an object': `audit deployment/app-0 -n=shop ${READER}`,
    'audit of a person': `audit --actor=acme/dev3 ${READER}`,
    'audit --diff': `audit deployment/app-0 -n=shop --diff ${AS_ALICE}`,
    'audit --findings': `audit --findings ${READER}`,
    verify: `verify deployment/app-0 -n=shop ${AS_ALICE}`,
    'export of a record': `export ${record} --approvals --out=evidence-${randomUUID()} ${AS_ALICE}`,
  };
  for (const [subject, line] of Object.entries(lines)) await watch.command(subject, `chain ${line}`);
  await watch.command('check', `chain check ${READER}`, { mayRefuse: true });
}

export async function timeReports(watch: Stopwatch): Promise<void> {
  await watch.command('report of a namespace', `chain report -n=shop -o=csv ${READER}`);
  await watch.command('report of a team', `chain report --team=team-0 -o=csv ${READER}`);
}

/** The job of these grows with the log. */
export async function timeWholeLog(watch: Stopwatch): Promise<void> {
  await watch.command('report of the whole log', `chain report -A -o=html --max-diffs=0 ${READER}`);
  await watch.command('report of the whole log, with diffs', `chain report -A -o=html ${AS_ALICE}`);
  await watch.command('export of the whole log', `chain export --since=30d --out=evidence-${randomUUID()} ${AS_ALICE}`);
}
