import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { BallotChoice } from '../../../../src/modules/proposals/types.ts';
import { decideByAll, freeze, votesRequired } from '../committee/member-keys.ts';
import { alone, changeOf, ORGS } from '../../state-machine/test-chain.ts';

/**
 * A model that only remembers who signed what, beside the state machine. The adversary chooses the user names of requests, and the order of
 * proposals, claims, ballots, freezes and changes of an organisation's rule. No change may be admitted unless the signatures that still count suffice.
 */
interface Signatures {
  /** The person whom the request named. */
  readonly named: string;
  readonly authors: Set<string>;
  readonly ballots: Map<string, BallotChoice>;
}

const org = fc.constantFrom(...ORGS, 'delta', 'delta');
const member = fc.constantFrom('ann', 'bob');
const user = fc.constantFrom('ci', 'ann@alpha', 'ann@gamma', 'ann@delta', 'ann@delta');
const step = fc.oneof(
  { weight: 2, arbitrary: fc.record({ do: fc.constant('request' as const), user }) },
  { weight: 5, arbitrary: fc.record({ do: fc.constantFrom(...(['propose', 'claim', 'unclaim', 'freeze', 'approve', 'reject'] as const)), org, member }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('agree' as const), org: fc.constantFrom('alpha', 'beta', 'gamma') }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('rule' as const), org, k: fc.constantFrom(1, 2) }) },
); // prettier-ignore
const requirement = fc.record({
  approvals: fc.constantFrom(1, 1, 2),
  requiredOrgs: fc.constantFrom<string[]>([], ['delta'], ['delta']),
  veto: fc.constantFrom<string[]>([], ['gamma']),
  excludeAuthor: fc.constantFrom('none', 'person', 'org'),
  signedAuthor: fc.constantFrom(false, false, true),
});

test('P1 only signatures that still count admit a change', { timeout: 120_000 }, async () => {
  let admissions = 0;
  const steps = fc.array(step, { minLength: 4, maxLength: 14, size: 'max' });
  const opening = fc.oneof(
    fc.record({ do: fc.constant('request' as const), user }),
    fc.record({ do: fc.constant('propose' as const), org, member }),
  );
  await fc.assert(
    fc.property(requirement, fc.constantFrom(1, 1, 2), opening, steps, (require, firstK, first, rest) => {
      const policies = [{ name: 'production', spec: { clusters: ['*'], match: [{}], require } }];
      const chain = alone({ policies, votesRequired: firstK }).ready();
      const k = new Map<string, number>(ORGS.map((name) => [name, firstK]));
      const frozen = new Set<string>();
      const model = new Map<number, Signatures>();
      let id = 0;
      let sequence = 0;

      function check({ named, authors, ballots }: Signatures): void {
        const signed = [...authors].filter((person) => !frozen.has(person));
        const people = (of: string): string[] => [`ann@${of}`, `bob@${of}`].filter((person) => !frozen.has(person));
        const agree = (of: string, fits: (person: string) => boolean): boolean =>
          people(of).filter(fits).length >= (k.get(of) ?? 0);
        const isExcluded = (person: string): boolean =>
          [named, ...signed].some((author) =>
            require.excludeAuthor === 'org'
              ? author.slice(3) === person.slice(3)
              : require.excludeAuthor === 'person' && author === person,
          );
        const approving = ORGS.filter((of) => agree(of, (one) => ballots.get(one) === 'approve' && !isExcluded(one)));
        expect(approving.length, 'approvals').toBeGreaterThanOrEqual(require.approvals);
        const consents = (one: string): boolean => (ballots.get(one) ?? (authors.has(one) && 'approve')) === 'approve';
        expect(
          require.requiredOrgs.filter((of) => !agree(of, consents)),
          'required',
        ).toEqual([]);
        const objects = (of: string): boolean =>
          agree(of, (one) => ballots.get(one) === 'reject') &&
          people(of).every((one) => ballots.get(one) !== 'approve');
        expect(require.veto.filter(objects), 'veto').toEqual([]);
        expect(require.signedAuthor && signed.length === 0, 'unsigned').toBe(false);
      }

      function opened(proposal: number, named: string, authors: readonly string[]): void {
        id = proposal;
        model.set(id, { named, authors: new Set(authors), ballots: new Map() });
        chain.held(id);
      }

      function vote(of: string, name: string, choice: BallotChoice): void {
        const result = chain.vote(of, id, { member: name, choice, sequence: (sequence += 1), reason: 'because' });
        if (result === 'DONE OK') model.get(id)?.ballots.set(`${name}@${of}`, choice);
        if ([...require.requiredOrgs, ...require.veto].includes(of)) expect(result).not.toContain('EXCLUDED');
      }

      for (const one of [first, ...rest, { do: 'request', user: 'ci' } as const]) {
        if (one.do === 'request') {
          const { decision, proposal } = chain.review(changeOf('v2', { user: one.user })).result;
          if (decision === 'ADMITTED') {
            admissions += 1;
            return check(model.get(proposal ?? 0)!);
          }
          if (proposal !== null && !model.has(proposal)) opened(proposal, one.user, []);
        } else if (one.do === 'agree') for (const name of ['ann', 'bob']) vote(one.org, name, 'approve');
        else if (one.do === 'rule') {
          decideByAll(chain, [votesRequired(chain, one.org, one.k)], ORGS);
          for (const of of ORGS) k.set(of, chain.app.organisation(of as never)?.votesRequired ?? 0);
        } else {
          const person = `${one.member}@${one.org}`;
          if (one.do === 'approve' || one.do === 'reject') vote(one.org, one.member, one.do);
          else if (one.do === 'freeze') {
            if (freeze(chain, one.org, one.member) === 'DONE OK') frozen.add(person);
          } else if (one.do === 'propose') {
            if (chain.propose(one.org, [changeOf('v2')], one) === 'DONE OK')
              opened(chain.app.liveProposals().at(-1)?.id ?? 0, person, [person]);
          } else {
            const claim = one.do === 'claim';
            if (chain.claim(one.org, id, { member: one.member, claim, sequence: (sequence += 1) }) === 'DONE OK')
              model.get(id)?.authors[claim ? 'add' : 'delete'](person);
          }
        }
      }
    }),
    { numRuns: 150 },
  );
  expect(admissions).toBeGreaterThan(3);
});
