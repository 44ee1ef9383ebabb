/** The link with which the reader approves a change in the browser. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LINK_LIFE_MS } from '../../src/ledger/passkey-link.ts';
import { decide } from '../playground/engine.ts';
import { COMPANY } from '../playground/organisations.ts';
import { startPage } from '../playground/page.ts';
import type { Playground } from '../playground/playground.ts';
import { succeeded } from '../playground/run-command.ts';
import { deployment } from './manifests.ts';

/** Starts the voting page, allows one passkey in shop, and opens a proposal that only needs Carol's vote. Returns the text with her link. */
export async function offerPasskeyVote(playground: Playground, progress: (line: string) => void): Promise<string> {
  const run = async (member: string, ...args: string[]): Promise<string> =>
    succeeded(['kubectl-chain', ...args], await playground.chain(member, args)).stdout;
  await startPage(playground);
  await decide(playground, 'govern', COMPANY.governed, '--passkeys=1');
  const file = join(playground.dir, 'web.yaml');
  writeFileSync(file, deployment('nginx:1.29', COMPANY.governed));
  const [proposal = ''] = (await run('alice', 'propose', 'change', '-f', file, '--reason=SHOP-8', '--yes')).split(' ');
  await run('alice', 'approve', proposal, '--yes');
  return `
== Approve in your browser, with a passkey
Open this link in Chrome or Firefox on this machine. It adds a passkey for Carol, which this script
confirms for her. Then approve ${proposal}, which waits for her vote.
${await enrolCarol(playground, progress)}
The link works for 10 minutes. In the other terminal:
kubectl chain keys passkey --context carol --key carol           # prints a new link
kubectl apply -f web.yaml --context alice                        # passes once Carol has approved
`;
}

/** Returns the link of `keys passkey`. That command keeps running, because a terminal must confirm the new passkey. */
function enrolCarol(playground: Playground, progress: (line: string) => void): Promise<string> {
  const link = Promise.withResolvers<string>();
  const onOutput = (text: string): void => {
    const [url] = /http:\S+#\S+/.exec(text) ?? [];
    if (url !== undefined) link.resolve(url);
  };
  const ended = playground.chain('carol', ['keys', 'passkey', '--yes'], { onOutput, timeoutMs: 2 * LINK_LIFE_MS });
  void ended.then(({ code, stdout, stderr }) => {
    link.reject(new Error(`keys passkey printed no link:\n${stderr}`));
    progress(code === 0 ? stdout.trim() : 'the link above no longer works; `keys passkey` prints a new one');
  });
  return link.promise;
}
