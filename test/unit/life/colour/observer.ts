/** What the node of a single company says about its cluster. */
import { requiredScope } from '../../../../src/governance/zone.ts';
import { factsHash, factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import type { Finding, FindingKind, FindingPayload } from '../../../../src/modules/findings/types.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { sightings } from '../../cmd/report/quarter.ts';
import { ALPHA } from '../../modules/committee/company.ts';
import { findingAt, findingBy, openAt } from '../../modules/findings/findings.ts';
import { reportBy, type Steps } from '../../modules/gaps/reports.ts';
import { CLUSTER, sha256, type TestChain } from '../../state-machine/test-chain.ts';

const NODE = { node: 'alpha' as ValidatorId, cluster: CLUSTER } as const;

export class Observer {
  readonly #chain: TestChain;
  readonly #episodes = new Map<FindingKind, number>();
  #periods = 0;

  constructor(chain: TestChain) {
    this.#chain = chain;
    chain.block(...sightings(chain));
    this.seeGate();
    this.canaries([['proven', chain.nowMs]]);
  }

  /** Whether the gate is installed as the policies require it now. */
  seeGate(isInstalled = true): void {
    const chain = this.#chain;
    const scope = requiredScope(chain.app.cluster(CLUSTER) as ClusterRecord, chain.policies());
    const period = this.#periods++;
    this.#say({ kind: 'scope-seen', ...NODE, sequence: period, period, throughVersion: '5', scope, isInstalled });
  }

  canaries(steps: Steps): void {
    this.#say(reportBy(this.#chain, 'alpha', steps));
  }

  /** It is away for a minute, and then compares the cluster with the log. */
  restart(): void {
    const chain = this.#chain;
    this.canaries([['unproven', chain.nowMs], ['proven', chain.advance(60_000).nowMs]]); // prettier-ignore
    const sequence = chain.advance(3_000).app.observationSequence(CLUSTER, NODE.node) + 1;
    this.#say({ kind: 'observation', ...NODE, sequence, results: [], sees: true });
  }

  open(kind: FindingKind): Finding | undefined {
    return openAt(this.#chain)
      .map((id) => findingAt(this.#chain, id))
      .find((finding) => finding?.kind === kind);
  }

  /** Adds to the open finding of this kind, or begins the next one. */
  report(finding: FindingKind, facts: Partial<FindingPayload> = {}): void {
    const open = this.open(finding);
    const episode = open?.episode ?? (this.#episodes.get(finding) ?? 0) + 1;
    this.#episodes.set(finding, episode);
    const sequence = (open?.reports[0]?.sequence ?? 0) + 1;
    const subject = finding === 'unattributed' ? 'objects' : 'hook-0';
    this.#say(findingBy('alpha', { finding, subject, episode, sequence, ...facts }));
  }

  #say(payload: Parameters<TestChain['verdict']>[0]): void {
    const verdict = this.#chain.verdict(payload);
    if (verdict !== 'DONE OK') throw new Error(`the chain refused the observer's ${payload.kind}: ${verdict}`);
  }
}

export const acceptanceOf = (finding: Finding): ConfigChange => ({
  type: 'finding-ratify',
  cluster: CLUSTER,
  finding: finding.id,
  replaces: factsHash(sha256, factsOf(finding, [ALPHA], 1)),
});
