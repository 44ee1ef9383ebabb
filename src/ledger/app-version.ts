import type { Hash } from '../types/brand.ts';
import type { Sha256 } from '../ports/crypto.ts';
import { canonicalText } from '../codec/index.ts';
import { domainHashHex } from './domain-hash.ts';

/**
 * The newest version of the rules that this binary can execute. It also executes all older ones: each block by the version under which it was made.
 * The meaning of a block never changes without a new version:
 *   1  the first release
 *   2  policies that only warn
 *   3  policies that approve results
 *   4  acts for emergencies, evidence for files, and policies with conditions
 *   5  releases for several clusters, tasks whose results are compared, and tickets for changes without a quorum
 *   6  receipts: changes that no policy holds back are final before their block
 *   7  a vote binds what its voter saw, and only signatures count as consent; conditions are type-checked; receipts are a parameter; metering; the store;
 *      CometBFT; 64 validators
 *   8  a gate that fails closed only for what policies can reach; a vote can add namespaces to a gate
 *   9  status reports and harmless mutators can be free; exemptions that follow RBAC, and need a token; an approval is a list of grants
 *  10  an object has one accepted state, and an approval gives three rights
 *  11  applying ends when a change is stored; a member who has left keeps no right; governing again starts anew; the rights of an approval stay with one
 *      company; the policy field `deployers`; `kubectl rollout undo` is a rollback; replicas; the author of a throwaway Pod may attach to it and delete it;
 *      a policy can require a reason; planned brakes
 *  12  a deletion's grace period is part of it; a proposer keeps Helm's Secrets only until the rollback deadline; a Pod's passwords are hidden;
 *      a vote can keep the values of ungoverned writes; observers look for deleted objects; a committee, and teams that own namespaces; weekly brakes;
 *      a refusal replaces its user's earlier ones for the same object; links between the records of a topic
 */
export const APP_VERSION_NEWEST = 12;

/**
 * The hash that the committee erases to activate a version. Version 1 has no transaction that names a version, and erasing a body is the only vote
 * that leaves a permanent mark and has no other effect. So binaries that know only version 1 execute the vote like all others, and differ from them
 * only from the next block on. No body has this hash.
 */
export function upgradeMark(sha256: Sha256, appVersion: number): Hash {
  return domainHashHex(sha256, 'app-version', canonicalText({ appVersion }));
}
