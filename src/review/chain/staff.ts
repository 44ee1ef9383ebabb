import type { Policy } from '../../governance/policy.ts';
import { TEAMS_KEY } from '../../modules/committee/state-keys.ts';
import type { Organisation, Team } from '../../types/chain.ts';
import { organisations } from './state-documents.ts';
import { policiesInForce } from './policies-in-force.ts';
import { readDocument } from './state-documents.ts';
import type { ChainAccess } from '../sources.ts';

/** The part of the configuration that decides who approves. */
export interface Staff {
  readonly orgs: readonly Organisation[];
  readonly teams: readonly Team[];
  readonly policies: readonly Pick<Policy, 'name' | 'spec'>[];
}

export async function readTeams({ reader }: Pick<ChainAccess, 'reader'>): Promise<readonly Team[]> {
  return (await readDocument(reader, TEAMS_KEY)) ?? [];
}

export async function readStaff(chain: ChainAccess): Promise<Staff> {
  return {
    orgs: await organisations(chain),
    teams: await readTeams(chain),
    policies: await policiesInForce(chain),
  };
}
