import type { Policy } from '../../../../src/governance/policy.ts';
import { TEAMS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import type { Organisation, Team } from '../../../../src/types/chain.ts';
import { organisations } from './identity.ts';
import { policiesInForce } from './policies-in-force.ts';
import type { Session } from './session.ts';
import { readDocument } from './state-documents.ts';

/** The part of the configuration that decides who approves. */
export interface Staff {
  readonly orgs: readonly Organisation[];
  readonly teams: readonly Team[];
  readonly policies: readonly Pick<Policy, 'name' | 'spec'>[];
}

export async function readTeams({ reader }: Pick<Session, 'reader'>): Promise<readonly Team[]> {
  return (await readDocument(reader, TEAMS_KEY)) ?? [];
}

export async function readStaff(session: Session): Promise<Staff> {
  return {
    orgs: await organisations(session),
    teams: await readTeams(session),
    policies: await policiesInForce(session),
  };
}
