/**
 * Runs on the machine: Bob's telephone, which reaches the page's Service as an Ingress would. Arguments: the address of the Service, the page's URL, and
 * either a link of `keys passkey` or the number of a proposal to approve.
 */
import assert from 'node:assert/strict';
import { passkeyCode } from '../../../src/client/passkey-link.ts';
import { Browser } from '../../fault/page/browser.ts';
import { passkeySigner } from '../../unit/crypto/passkey-signer.ts';

const [address = '', url = '', task = ''] = process.argv.slice(2);
const browser = new Browser(address, url, 'bob', passkeySigner('bob', url));

if (URL.canParse(task)) {
  const { screen, text } = await browser.enrol(new URL(task).hash.slice(1));
  assert.equal(screen, 'enrolled', text);
  console.log(passkeyCode(browser.passkey.publicKey));
} else {
  for (const step of [() => browser.login(), () => browser.vote(Number(task))]) {
    const { status, text } = await step();
    assert.ok(status < 300, text);
  }
}
