/** The voting page over HTTP, with Carol's passkey in software. No browser draws the screens. */
import assert from 'node:assert/strict';
import { passkeyCode } from '../../../src/client/passkey-link.ts';
import { proposalIn } from '../../cluster/harness/committee.ts';
import { waitFor } from '../../fault/harness/wait-for.ts';
import { Browser, type Answer } from '../../fault/page/browser.ts';
import { passkeySigner } from '../../unit/crypto/passkey-signer.ts';
import { numbers, WITH_PASSKEYS, type Company } from './company.ts';
import { deployment } from './history.ts';
import type { Stopwatch } from './stopwatch.ts';

/** Returns Carol's browser, logged in. */
export async function enrolCarol(company: Company): Promise<Browser> {
  const url = company.playground.state.page?.url ?? '';
  const browser = new Browser(url, url, 'carol', passkeySigner('carol', url));
  const link = new URL((await company.plugin('carol', ['keys', 'passkey', '--no-wait'])).trim());
  accepted(await browser.enrol(link.hash.slice(1)));
  await company.plugin('carol', ['keys', 'passkey', '--yes', `--code=${passkeyCode(browser.passkey.publicKey)}`]);
  await waitFor('Carol is logged in', async () => (await browser.get('/')).screen === 'waiting' || undefined);
  return browser;
}

/** Opens a proposal that creates this many Deployments. */
export async function proposeDeployments(company: Company, count: number): Promise<number> {
  const batch = Date.now();
  const items = numbers(0, count).map((i) => deployment(WITH_PASSKEYS, `new-${batch}-${i}`, i));
  const propose = ['propose', 'change', '-f', '-', '--reason=SHOP-8', '--yes', '-o=name'];
  return proposalIn(await company.plugin('alice', propose, JSON.stringify({ apiVersion: 'v1', kind: 'List', items })));
}

/** The list is first read after a new block, as it mostly is in a cluster that is in use. */
export async function timePage(watch: Stopwatch, company: Company, browser: Browser, longId: number): Promise<void> {
  const pid = company.playground.state.page?.process?.pid;
  const open = (subject: string, path: string): Promise<Answer> =>
    watch.step(`page: ${subject}`, async () => accepted(await browser.get(path)), pid);
  const id = await proposeDeployments(company, 1);
  await open('list', '/');
  await open('poll of an unchanged list', '/version');
  await open('long review', `/proposals/${longId}?full`);
  const review = await open('review', `/proposals/${id}`);
  const vote = async (): Promise<void> => {
    const challenge = accepted(await browser.challenge(id, 'approve', '', review));
    accepted(await browser.post(`/proposals/${id}/ballot`, browser.touch(challenge)));
    accepted(await browser.get(`/proposals/${id}?voted`));
  };
  await watch.step('page: vote', vote, pid);
  await company.plugin('alice', ['withdraw', String(id), '--yes']);
}

function accepted(answer: Answer): Answer {
  assert(answer.status === 200 && answer.screen !== 'locked', `the page answered ${answer.status}: ${answer.text}`);
  return answer;
}
