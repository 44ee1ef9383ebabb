/** Four companies that run a node each. */
import { evidenceStep, killStep } from './failure-story.ts';
import { foundingStep, recordingStep } from './founding-story.ts';
import { reviewStep } from './review-story.ts';
import type { Stage } from './stage.ts';
import type { Setting, Story } from './story.ts';
import { exactStep, policyStep, refusalStep, voteStep } from './voting-story.ts';

/** An API server that does not have to be built is ready by then. */
const NOTICE_AFTER_MS = 3_000;

export const committeeStory: Story = {
  play,
  tryNext: `kubectl chain audit -A                                  # everything that happened
kubectl scale deployment/web -n prod-shop --replicas=3  # refused: the message says who must vote
kubectl chain propose change -f web.yaml --key alice    # propose a change before you apply it
kubectl chain approve ID --key bob                      # members: alice, bob, carol, dave`,
};

async function play(stage: Stage, { dir, environmentFile, progress, onReady }: Setting): Promise<void> {
  // False while commands are shown, so that messages about the build do not appear between them.
  let isBuildShown = true;
  const early = await stage.step('Four organisations create a chain', () =>
    foundingStep(stage, dir, (line) => isBuildShown && progress(line)),
  );
  isBuildShown = false;
  early.whole.then(onReady, () => {});
  await stage.step('The organisations vote for a policy', () => policyStep(stage));
  // If there is already an API server, it calls the webhooks itself.
  if (stage.figures['readyToStartMs'] === undefined)
    await stage.step('A change is refused, and admitted after votes', () => reviewStep(stage, early.chain));
  const notice = setTimeout(() => {
    stage.say(`The rest needs a real API server. Without micromamba, mamba or conda, it is compiled once, which takes minutes.
Meanwhile, in another terminal: . ${environmentFile} && kubectl-chain audit -A`);
    isBuildShown = true;
  }, NOTICE_AFTER_MS);
  const playground = await early.whole.finally(() => clearTimeout(notice));
  await stage.step('Every change is recorded before it is admitted', () => recordingStep(stage, playground));
  const proposal = await stage.step('A change that a policy matches is refused', () => refusalStep(stage));
  await stage.step('The other organisations review the change and vote', () => voteStep(stage, proposal));
  await stage.step('The approved change is admitted, once', () => exactStep(stage, proposal));
  await stage.step('Nodes fail and recover', () => killStep(stage, playground));
  await stage.step('The audit log proves who did what; damage and lies are detected', () =>
    evidenceStep(stage, playground),
  );
}
