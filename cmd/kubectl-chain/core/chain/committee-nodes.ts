import type { Validator } from '../../../../src/types/chain.ts';
import { orUndefined } from '../terminal/or-undefined.ts';
import { companyStatuses, type CompanyAnswer } from './replica-statuses.ts';
import { followCommittee, type Session } from './session.ts';

/** The validators of the next block, from the newest head. From now on the session knows their addresses. */
export async function validatorsNow(session: Session): Promise<readonly Validator[]> {
  const { reader } = session;
  await reader.head();
  await followCommittee(session);
  return reader.provenSets.at(-1)?.validators ?? (await reader.genesis()).genesis.validators;
}

/** Where the validators run, if their addresses are Services. A wildcard policy must not keep their pods from starting. */
export async function namespaceOfPods({ reader }: Session): Promise<string | undefined> {
  const validators = (await reader.validatorSets()).at(-1)?.validators ?? [];
  return validators.flatMap(({ peerAddress }) => /\.([a-z0-9-]+)\.svc[.:]/.exec(peerAddress)?.[1] ?? [])[0];
}

/** What the nodes of today's committee report about themselves, without proof. It also answers if none of them can be reached. */
export async function nodeStatuses(
  session: Session,
  { passesBarrier = false } = {},
): Promise<readonly CompanyAnswer[]> {
  const { reader } = session;
  const first = await companyStatuses(reader);
  if (first.every(({ status }) => status === null)) return first;
  if (passesBarrier) await session.freshness();
  await validatorsNow(session).catch(orUndefined);
  const { endpoints } = reader;
  const more = await companyStatuses(
    reader,
    endpoints.filter((url) => !first.some(({ endpoint }) => endpoint === url)),
  );
  return [...first.filter(({ endpoint }) => endpoints.includes(endpoint)), ...more];
}
