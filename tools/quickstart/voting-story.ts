import type { ListJson, RecordJson } from './founding-story.ts';
import type { Stage } from './stage.ts';

interface ProposalJson {
  readonly id: number;
  readonly state: string;
  readonly instance: number;
}

const REFUSED = [/\(Forbidden\)/, /denied the request/, /needs 2 approvals/, /kubectl chain approve \d+/];

/** The proposal that a refusal names. */
export function proposalIn(stderr: string): number {
  return Number(/proposal\/(\d+) is/.exec(stderr)?.[1] ?? NaN);
}

/** Votes that the story does not show. */
export async function approve(stage: Stage, id: number, people: readonly string[], state = 'approved'): Promise<void> {
  for (const person of people)
    await stage.check(`kubectl chain approve ${id} --key ${person}`, { asks: true, stdout: [/proposal\/\d+ voted/] });
  await stage.check(`kubectl chain wait proposal/${id} --for=${state} --timeout=20s`, { stdout: [/condition met/] });
}

/** Step 2. */
export async function policyStep(stage: Stage): Promise<void> {
  const proposed = await stage.run('kubectl chain propose govern prod-shop --key alice', {
    asks: true,
    shows: /^Everything in /,
    stdout: [/proposal\/\d+ proposed/],
  });
  await approve(stage, Number(/proposal\/(\d+)/.exec(proposed.stdout)?.[1]), ['alice', 'bob', 'carol'], 'executed');
  await stage.check('kubectl chain policies', { stdout: [/^prod-shop /m] });
  stage.conclude('alice, bob and carol approve: with three of four organisations, the policy is in force');
}

/** Step 5. Resolves with the proposal that the refusal created. */
export async function refusalStep(stage: Stage): Promise<number> {
  await stage.check('kubectl create namespace prod-shop', { stdout: [/created/] });
  const refused = await stage.run('kubectl apply -f web.yaml --context alice', { code: 1, stderr: REFUSED });
  const id = proposalIn(refused.stderr);
  stage.expect('the refusal names its proposal', Number.isInteger(id));
  await stage.check('kubectl get deployments -n prod-shop', { stderr: [/No resources found/] });
  // kubectl returns 1 if there are differences.
  await stage.check('kubectl diff -f web.yaml --context alice', {
    code: 1,
    stdout: [/\+kind: Deployment/],
    stderr: [/Warning: .*needs 2 approvals/],
  });
  await stage.check('kubectl apply -f web.yaml --dry-run=server --context alice', {
    stdout: [/server dry run/],
    stderr: [/Warning:/],
  });
  return id;
}

/** Step 6. */
export async function voteStep(stage: Stage, id: number): Promise<void> {
  await stage.check('kubectl chain proposals --state open', { stdout: [new RegExp(`${id}.*OPEN.*prod-shop/web`)] });
  const review = { asks: true, stdout: [/voted/], stderr: [/image: "?nginx:1\.27/, /alice/] };
  await stage.run(`kubectl chain approve ${id} --key bob`, review);
  await stage.run(`kubectl chain approve ${id} --key carol`, { ...review, shows: /^(Your vote|proposal\/)/ });
  await approve(stage, id, []);
}

/** Step 7. */
export async function exactStep(stage: Stage, id: number): Promise<void> {
  const applied = await stage.run('kubectl apply -f web.yaml --context alice', { stdout: [/web created/] });
  stage.figures['applyApprovedMs'] = applied.ms;
  const other = await stage.run('kubectl apply -f web-other-image.yaml --context alice', {
    shows: /needs 2 approvals/,
    code: 1,
    stderr: REFUSED,
  });
  stage.expect('the change has a new proposal', proposalIn(other.stderr) !== id);
  const remove = 'kubectl delete deployment web -n prod-shop --wait=false --context alice';
  const removal = await stage.check(remove, { code: 1, stderr: REFUSED });
  await approve(stage, proposalIn(removal.stderr), ['carol', 'dave']);
  await stage.check(remove, { stdout: [/deleted/] });
  const again = await stage.check('kubectl apply -f web.yaml --context alice', { code: 1, stderr: REFUSED });
  const second = await stage.ask<ProposalJson>(`kubectl chain proposals ${proposalIn(again.stderr)} -o json`);
  stage.expect(
    'the same change has a new proposal',
    second.id !== id && second.instance === 2 && second.state === 'OPEN',
  );
  stage.conclude('deleting the Deployment took votes too, and creating it again would take new ones');
}

/** All admitted changes of a namespace in the log. */
export async function admitted(stage: Stage, namespace: string): Promise<Set<string>> {
  const { items } = await stage.ask<ListJson<RecordJson>>(`kubectl chain audit -n ${namespace} -o json --limit 500`);
  return new Set(
    items.filter(({ decision }) => decision === 'ADMITTED').map(({ operation, name }) => `${operation} ${name}`),
  );
}
