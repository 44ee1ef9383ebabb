import { join } from 'node:path';
import { keyIdOf, nativeBackend } from '../../../../src/crypto/index.ts';
import { userBindingKey } from '../../../../src/execution/state-keys.ts';
import type { Person } from '../../../../src/governance/author.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { clusterNameOf, type Session } from '../../core/chain/session.ts';
import { descriptorOfKey, descriptorOf } from '../../core/chain/signing-key.ts';
import { readDocument, organisations } from '../../../../src/review/chain/state-documents.ts';
import { currentUser } from '../../core/cluster/current-user.ts';
import { keysFolder } from '../../core/terminal/home.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { readEndingFacts, type EndingFacts } from '../../emergency/ways-to-end.ts';
import { liveProposals } from '../../../../src/review/configuration/live-proposals.ts';

/** Today's rules and people, for the person who reads the status. */
export interface Governance extends EndingFacts {
  readonly specs: readonly PolicySpec[];
  readonly live: readonly Proposal[];
}

export async function readGovernance(session: Session): Promise<Governance> {
  const { reader } = session;
  if ((await reader.head()) === undefined) {
    const { policies, orgs, appVersion } = (await reader.genesis()).genesis;
    const specs = policies.map(({ spec }) => parsePolicySpec(spec, appVersion));
    return { specs, orgs, me: await viewerAmong(session, orgs, false), live: [] };
  }
  const [policies, orgs, live] = await Promise.all([
    policiesInForce(session),
    organisations(session),
    liveProposals(reader),
  ]);
  const me = await viewerAmong(session, orgs, true);
  return {
    ...(await readEndingFacts(session, { orgs, me })),
    specs: policies.map(({ spec }) => spec),
    live,
  };
}

/** By the user's key. If it is not known which key that is, as with ssh-agent or --key, by the Kubernetes user. */
async function viewerAmong(
  session: Session,
  orgs: readonly Organisation[],
  hasState: boolean,
): Promise<Person | undefined> {
  const keyIds = ownKeyIds(session);
  if (keyIds.length > 0)
    return orgs.flatMap(({ name: org, members }) =>
      members.filter(({ key }) => keyIds.includes(keyIdOf(key))).map(({ name }) => ({ org, member: name })),
    )[0];
  const { terminal, options, reader } = session;
  const cluster = hasState ? await clusterNameOf(session).catch(orUndefined) : undefined;
  const user = cluster && (await currentUser(terminal, { requestTimeout: '5s', ...options }));
  if (cluster === undefined || user === undefined) return undefined;
  const binding = await readDocument(reader, userBindingKey(nativeBackend.sha256, cluster, user));
  return binding?.member ? { org: binding.org, member: binding.member } : undefined;
}

/** By the descriptor beside the default key, because the key itself would need its passphrase. */
function ownKeyIds({ terminal, home, config }: Session): readonly string[] {
  const named = terminal.env['KUBECTL_CHAIN_KEY'] ?? config.defaultKey;
  return [named, join(keysFolder(home), named)].flatMap((key) => {
    try {
      return descriptorOf(descriptorOfKey(key)).keyId || [];
    } catch (error) {
      return orUndefined(error) ?? [];
    }
  });
}
