import type { ListJson, RecordJson } from './founding-story.ts';
import type { Stage } from './stage.ts';

interface ProposalJson {
  readonly id: number;
  readonly state: string;
  readonly instance: number;
}

const REFUSED = [/\(Forbidden\)/, /denied the request/, /needs 2 more approvals/, /kubectl chain vote \d+ --approve/];

/** The proposal that a refusal names. */
export function proposalIn(stderr: string): number {
  return Number(/proposal\/(\d+) is/.exec(stderr)?.[1] ?? NaN);
}

export async function approve(stage: Stage, id: number, people: readonly string[]): Promise<void> {
  for (const person of people) {
    await stage.run(`kubectl chain vote ${id} --approve --key ${person} --yes`, { stdout: [/proposal\/\d+ voted/] });
  }
  await stage.run(`kubectl chain wait proposal/${id} --for=approved --timeout=20s`, { stdout: [/condition met/] });
}

/** Step 2. */
export async function policyStep(stage: Stage): Promise<void> {
  stage.say('They govern a namespace before it exists, so that nothing ever gets into it without votes:');
  const proposed = await stage.run('kubectl chain propose govern prod-shop --key alice --yes', {
    stdout: [/proposal\/\d+ proposed/],
  });
  const id = Number(/proposal\/(\d+)/.exec(proposed.stdout)?.[1]);
  stage.say('A configuration change needs a majority: three of four organisations.');
  for (const person of ['alice', 'bob', 'carol']) {
    await stage.run(`kubectl chain vote ${id} --approve --key ${person} --yes`, { stdout: [/voted/] });
  }
  await stage.run(`kubectl chain wait proposal/${id} --for=executed --timeout=20s`, { stdout: [/condition met/] });
  await stage.run('kubectl chain policies', { stdout: [/^prod-shop /m] });
}

/** Step 5. Resolves with the proposal that the refusal created. */
export async function refusalStep(stage: Stage): Promise<number> {
  await stage.run('kubectl create namespace prod-shop', { stdout: [/created/] });
  const refused = await stage.run('kubectl apply -f web.yaml --context alice', { code: 1, stderr: REFUSED });
  const id = proposalIn(refused.stderr);
  stage.expect('the refusal names its proposal', Number.isInteger(id));
  await stage.run('kubectl get deployments -n prod-shop', { stderr: [/No resources found/] });
  stage.say('kubectl diff and dry runs still work, with a warning:');
  // kubectl returns 1 if there are differences.
  await stage.run('kubectl diff -f web.yaml --context alice', {
    code: 1,
    stdout: [/\+kind: Deployment/],
    stderr: [/Warning: .*needs 2 approvals/],
  });
  await stage.run('kubectl apply -f web.yaml --dry-run=server --context alice', {
    stdout: [/server dry run/],
    stderr: [/Warning:/],
  });
  return id;
}

/** Step 6. */
export async function voteStep(stage: Stage, id: number): Promise<void> {
  await stage.run('kubectl chain proposals --state open', { stdout: [new RegExp(`${id}.*OPEN.*prod-shop/web`)] });
  await stage.run(`kubectl chain show proposal/${id} --key bob`, { stdout: [/image: "?nginx:1\.27/, /alice/] });
  stage.say('Members of two other organisations vote. Each client shows the diff of exactly the change that it signs:');
  await approve(stage, id, ['bob', 'carol']);
}

/** Step 7. */
export async function exactStep(stage: Stage, id: number): Promise<void> {
  const applied = await stage.run('kubectl apply -f web.yaml --context alice', { stdout: [/web created/] });
  stage.figures['applyApprovedMs'] = applied.ms;
  stage.say('The approval is only for that Deployment as it was shown. Another image needs new votes:');
  const other = await stage.run('kubectl apply -f web-other-image.yaml --context alice', { code: 1, stderr: REFUSED });
  stage.expect('the change has a new proposal', proposalIn(other.stderr) !== id);
  stage.say('Deleting the Deployment needs votes too. What was deleted by vote comes back only with another vote:');
  const remove = 'kubectl delete deployment web -n prod-shop --wait=false --context alice';
  const removal = await stage.run(remove, { code: 1, stderr: REFUSED });
  await approve(stage, proposalIn(removal.stderr), ['carol', 'dave']);
  await stage.run(remove, { stdout: [/deleted/] });
  const again = await stage.run('kubectl apply -f web.yaml --context alice', { code: 1, stderr: REFUSED });
  const second = await stage.ask<ProposalJson>(`kubectl chain proposals ${proposalIn(again.stderr)} -o json`);
  stage.expect(
    'the same change has a new proposal',
    second.id !== id && second.instance === 2 && second.state === 'OPEN',
  );
}

/** All admitted changes of a namespace in the log. */
export async function admitted(stage: Stage, namespace: string): Promise<Set<string>> {
  const { items } = await stage.ask<ListJson<RecordJson>>(`kubectl chain audit -n ${namespace} -o json --limit 500`);
  return new Set(
    items.filter(({ decision }) => decision === 'ADMITTED').map(({ operation, name }) => `${operation} ${name}`),
  );
}
