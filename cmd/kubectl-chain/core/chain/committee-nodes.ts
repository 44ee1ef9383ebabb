import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { companyStatuses, type CompanyAnswer } from './replica-statuses.ts';
import type { Session } from './session.ts';

/** Where the validators run, if their addresses are Services. A wildcard policy must not keep their pods from starting. */
export async function namespaceOfPods({ reader }: Session): Promise<string | undefined> {
  const validators = (await reader.validatorSets()).at(-1)?.validators ?? [];
  return validators.flatMap(({ peerAddress }) => /\.([a-z0-9-]+)\.svc[.:]/.exec(peerAddress)?.[1] ?? [])[0];
}

/** What the nodes of today's committee report about themselves, without proof. It also answers if none of them can be reached. */
export async function nodeStatuses(session: Session, barrier?: Promise<unknown>): Promise<readonly CompanyAnswer[]> {
  const { reader } = session;
  const first = await companyStatuses(reader);
  if (first.every(({ status }) => status === null)) return first;
  await barrier;
  await session.validators().catch(orUndefined);
  const { endpoints } = reader;
  const more = await companyStatuses(
    reader,
    endpoints.filter((url) => !first.some(({ endpoint }) => endpoint === url)),
  );
  return [...first.filter(({ endpoint }) => endpoints.includes(endpoint)), ...more];
}
