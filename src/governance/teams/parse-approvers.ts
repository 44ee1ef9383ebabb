import { MEMBER_ID, type ApproverGroup } from '../../types/chain.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { seatsOf } from '../approvers.ts';
import { badValue, distinct, fieldsOf, flag, LABEL, list, positive, text } from '../policy-values.ts';

/** Every ballot repeats the matching of people to seats. */
const GROUPS_MAX = 8;
const SEATS_MAX = 16;
const NAMES_MAX = 16;

/** Throws as `parsePolicySpec` does. */
export function parseApprovers(value: unknown, path: string, appVersion: number): readonly ApproverGroup[] {
  const groups = list(value, path, 1, GROUPS_MAX).map((item, i) => group(item, `${path}[${i}]`, appVersion));
  if (seatsOf(groups) > SEATS_MAX) throw badValue(path, `a list that needs at most ${SEATS_MAX} people`);
  return groups;
}

function group(value: unknown, path: string, appVersion: number): ApproverGroup {
  const fields = fieldsOf(value, path, [
    'teams',
    'members',
    'count',
    ...(appVersion < SINCE_VERSION.teams ? [] : ['author']),
  ]);
  const teams = names(fields['teams'] ?? [], `${path}.teams`, LABEL, 'the name of a team');
  const members = names(fields['members'] ?? [], `${path}.members`, MEMBER_ID, 'a member, as ORG/NAME');
  if (teams.length + members.length === 0) throw badValue(path, 'an entry with teams or members');
  const author = flag(fields['author'] ?? false, `${path}.author`);
  return { teams, members, ...(author && { author }), count: positive(fields['count'] ?? 1, `${path}.count`) };
}

function names(value: unknown, path: string, form: RegExp, expected: string): readonly string[] {
  const all = list(value, path, 0, NAMES_MAX).map((item, i) => {
    const name = text(item, `${path}[${i}]`);
    if (!form.test(name)) throw badValue(`${path}[${i}]`, expected);
    return name;
  });
  return distinct(all, path);
}
