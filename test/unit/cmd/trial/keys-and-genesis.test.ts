import { expect, test } from 'vitest';
import { createKeysAndGenesis } from '../../../../cmd/kubectl-chain/installation/trial/keys-and-genesis.ts';
import { organisations, trialIn } from '../../../../cmd/kubectl-chain/installation/trial/layout.ts';
import { cleanUp, newWorld } from '../fake-terminal.ts';

cleanUp();

test('each node of a trial gets its own keys, under the names that its pod reads', async () => {
  const addresses = new Map(organisations.map((org, i) => [org, `192.0.2.${i + 1}`]));
  const { files } = await createKeysAndGenesis(trialIn(newWorld().home, 'trial'), 'alice', ['shop'], addresses);
  expect(Object.keys(files.get('ops') ?? {}).join(' ')).toBe(
    'vote.pem tx.pem checkpoint.pem peer.key peer.crt api.key api.crt webhook.key webhook.crt',
  );
  expect(new Set(files.values().map((own) => own['vote.pem'])).size).toBe(4);
});
