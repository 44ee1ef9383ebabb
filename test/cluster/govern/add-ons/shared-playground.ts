import { expect } from 'vitest';
import { defineCustomKinds, NAMESPACE, type OwnedBy } from '../../fixtures/controller-writes.ts';
import { proposalIn } from '../../harness/committee.ts';
import { asAdmin, createNamespace } from '../../harness/objects.ts';
import { withCompany } from '../../harness/with-playground.ts';
import { injector } from './injector.ts';

let owners: OwnedBy;
export const ownedBy: OwnedBy = (kind) => owners(kind);

/** An injector and the custom resources are older than the gate, so their creation has no record. */
export const world = withCompany({
  beforeInstall: async (playground) => {
    await createNamespace(playground, NAMESPACE, 'admin');
    const injectors = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';
    await asAdmin(playground, 'POST', injectors, injector('adopted', '/v1'));
    owners = await defineCustomKinds(playground);
  },
});

export const eventually = { timeout: 60_000, interval: 250 };

/** All that a successful command of Alice prints. */
export async function plugin(line: string, stdin?: object): Promise<string> {
  const options = stdin && { stdin: JSON.stringify(stdin) };
  const { code, stdout, stderr } = await world.playground.chain(null, [...line.split(' '), '--context=alice'], options);
  expect(code, stdout + stderr).toBe(0);
  return stdout + stderr;
}

/** Proposes a change of the configuration, and votes for it. Returns the review. */
export async function decide(line: string): Promise<string> {
  const shown = await plugin(`propose ${line} --key=alice --yes`);
  await world.committee.approve(proposalIn(shown), ['alice', 'bob'], 'EXECUTED');
  return shown;
}
