import type { OperatorWrites } from '../../types/chain.ts';
import type { JsonObject } from '../../types/json.ts';
import { canonicalText } from '../../codec/index.ts';
import { CLOUD_USERS } from '../exclusions/cloud-controllers.ts';
import { usersOf } from '../exclusions/exclusion.ts';
import { EDITIONS, EXCLUSIONS, votedExclusions } from '../exclusions/exclusion-list.ts';
import { isList, jsonEqual, listAt, textAt } from '../json.ts';
import { isPlainName } from './condition-syntax.ts';
import {
  OPERATOR_CONDITION,
  operatorCondition,
  orOperators,
  recordConditions,
  SYNTAXES,
  recordedExclusions,
} from './match-conditions.ts';

/** github.com/google/cel-go, parser/parser.go: the API server refuses a longer expression. */
const EXPRESSION_MAX = 100_000;

/** An observer's status if a webhook's entry is older than the last vote on operators. */
export const OPERATORS_NOT_INSTALLED = 'operators not installed as voted';

export interface ClusterOperators {
  /** The writes that the committee currently exempts. */
  readonly voted: readonly OperatorWrites[];
  /** Also includes recently revoked exemptions: the API server uses the configuration that was last installed. */
  readonly known: readonly OperatorWrites[];
}

export function clusterOperators(
  voted: readonly OperatorWrites[] = [],
  former: readonly OperatorWrites[] = [],
): ClusterOperators {
  const present = new Set(voted.map((writes) => canonicalText(writes)));
  return { voted, known: [...voted, ...former.filter((writes) => !present.has(canonicalText(writes)))] };
}

/**
 * The first operator that belongs to the control plane, whose permissions are built in; under the name of a cloud controller, each cloud may add
 * writes. The check runs before signing, not on the chain: the built-in list grows with Kubernetes, but the chain must always judge old votes in the
 * same way.
 */
export function builtInOperator(operators: readonly OperatorWrites[]): string | undefined {
  const isBuiltIn = (user: string): boolean =>
    !CLOUD_USERS.has(user) && EXCLUSIONS.some(({ actor }) => usersOf(actor).includes(user));
  return operators.find(({ user }) => isBuiltIn(user))?.user;
}

/** Whether the API server accepts the configuration with these exemptions, also from an older command: they are all in one expression. */
export function isInstallable(operators: readonly OperatorWrites[]): boolean {
  return EDITIONS.every((edition) =>
    recordConditions({ edition, operators }).every(({ expression }) => expression.length <= EXPRESSION_MAX),
  );
}

/**
 * A webhook's entry without operators, and the list of these exemptions that it had. So the expected entry does not depend on votes about operators, and
 * an entry that lacks some exemptions is still correct. An entry that excludes anything else is returned unchanged.
 */
export function withoutOperators(
  entry: JsonObject,
  voted: readonly OperatorWrites[],
): { readonly entry: JsonObject; readonly operators: readonly OperatorWrites[] } {
  const conditions = isList(entry['matchConditions']) ? entry['matchConditions'] : [];
  const [others, last] = [conditions.slice(0, -1), conditions.at(-1)];
  const expression = textAt(last, 'expression');
  for (const syntax of SYNTAXES) {
    const operators = voted.filter((writes) =>
      recordedExclusions(writes).every((one) => syntax.mentions(expression, one)),
    );
    if (operators.length === 0) continue;
    if (jsonEqual(last, { ...operatorCondition(syntax, operators) }))
      return { entry: { ...entry, matchConditions: others }, operators };
    const added = orOperators(syntax, operators);
    if (!expression.endsWith(added)) continue;
    const rest = { name: textAt(last, 'name'), expression: expression.slice(0, -added.length) };
    return { entry: { ...entry, matchConditions: [...others, rest] }, operators };
  }
  return { entry, operators: [] };
}

/** The users to whom a gate's entry leaves more than was voted for. It reads the entry, because the chain forgets revoked exemptions. */
export function revokedOperators(entry: JsonObject, voted: readonly OperatorWrites[]): readonly string[] {
  const condition = listAt(entry, 'matchConditions').find((one) => textAt(one, 'name') === OPERATOR_CONDITION);
  const installed = textAt(condition, 'expression');
  return SYNTAXES.flatMap(({ anyOf, writesOf, userPattern }) => {
    const expected = anyOf(voted.flatMap(votedExclusions));
    const users = new Set(Array.from(installed.matchAll(userPattern), ([, user = '']) => user).filter(isPlainName));
    return [...users].filter((user) =>
      writesOf(installed, user).some((one) => !writesOf(expected, user).includes(one)),
    );
  });
}

/** False after a vote until `kubectl chain install` has run. */
export function isAsVoted(entry: JsonObject, { voted, known }: ClusterOperators): boolean {
  const { operators } = withoutOperators(entry, known);
  return operators.length === voted.length && operators.every((writes) => voted.includes(writes));
}
