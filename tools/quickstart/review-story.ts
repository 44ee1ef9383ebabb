import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { WEBHOOK_CLIENT } from '../control-plane/credentials.ts';
import { layoutOf } from '../control-plane/layout.ts';
import { HookClient, type HookAnswer } from '../playground/hook-client.ts';
import type { Playground } from '../playground/playground.ts';
import type { Stage } from './stage.ts';
import { approve, proposalIn } from './voting-story.ts';

/** The request that kube-apiserver sent when alice applied a Deployment. */
const REVIEW_FILE = join(import.meta.dirname, 'review.json');

/** Step 3, which needs no API server: the webhooks receive a recorded request. */
export async function reviewStep(stage: Stage, { layout, state }: Playground): Promise<void> {
  const { certFile, keyFile } = layoutOf(layout.clusterDir).pair(WEBHOOK_CLIENT);
  const read = (file: string): string => readFileSync(file, 'utf8');
  const tls = { ca: read(layout.webhookCaFile), cert: read(certFile), key: read(keyFile) };
  const hooks = state.hooks.map(({ name, port }) => new HookClient(name, port, tls));
  const ask = (): Promise<readonly HookAnswer[]> => Promise.all(hooks.map((hook) => hook.ask(recordedReview())));
  try {
    stage.say(
      'While the API server is prepared, the webhooks get a recorded request of one, before and after two votes:',
    );
    const refused = await ask();
    const id = proposalIn(refused[0]?.message ?? '');
    stage.expect(
      'both refuse the change and name its proposal',
      refused.every(({ message }) => proposalIn(message) === id),
    );
    await approve(stage, id, ['bob', 'carol']);
    stage.expect(
      'both admit the change',
      (await ask()).every(({ isAllowed }) => isAllowed),
    );
    await stage.run('kubectl chain audit deployment/cart -n prod-shop', {
      stdout: [/alice.*ADMITTED/, /alice.*REFUSED/],
    });
  } finally {
    for (const hook of hooks) hook.close();
  }
}

/** An API server gives each request its own id. */
function recordedReview(): string {
  const review = JSON.parse(readFileSync(REVIEW_FILE, 'utf8')) as { readonly request: object };
  return JSON.stringify({ ...review, request: { ...review.request, uid: randomUUID() } });
}
