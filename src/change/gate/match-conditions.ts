/** The match conditions of an entry, in any edition. Operators come last, so that `withoutOperators` can take them off again. */
import type { OperatorWrites } from '../../types/chain.ts';
import type { Json } from '../../types/json.ts';
import { EDITIONS, exclusionsFor, type ExclusionSettings, votedExclusions } from '../exclusions/exclusion-list.ts';
import { isList, textAt } from '../json.ts';
import { isPlainName, type ConditionSyntax, type MatchCondition } from './condition-syntax.ts';
import { inlineSyntax } from './inline-syntax.ts';
import { linesLayout, mapLayout } from './table-layouts.ts';
import { tableSyntax } from './table-syntax.ts';
import type { Exclusion } from '../exclusions/exclusion.ts';

const LINES_EDITION = 5;
const [mapSyntax, linesSyntax] = [tableSyntax(mapLayout), tableSyntax(linesLayout)];

export const SYNTAXES: readonly ConditionSyntax[] = [mapSyntax, linesSyntax, inlineSyntax];

function syntaxOf(edition: number): ConditionSyntax {
  if (edition < LINES_EDITION) return inlineSyntax;
  return edition === LINES_EDITION ? linesSyntax : mapSyntax;
}

export function gateConditions(settings: ExclusionSettings): readonly MatchCondition[] {
  const { edition = EDITIONS[0], operators = [] } = settings;
  const syntax = syntaxOf(edition);
  const conditions = syntax.gate(exclusionsFor({ ...settings, operators: [] }));
  return operators.length === 0 ? conditions : [...conditions, operatorCondition(syntax, operators)];
}

export function recordConditions(settings: ExclusionSettings): readonly MatchCondition[] {
  const { edition = EDITIONS[0], operators = [] } = settings;
  const syntax = syntaxOf(edition);
  const conditions = syntax.record(exclusionsFor({ ...settings, operators: [] }), edition);
  const last = conditions.at(-1);
  if (last === undefined || operators.length === 0) return conditions;
  return conditions.with(-1, { ...last, expression: last.expression + orOperators(syntax, operators) });
}

export const OPERATOR_CONDITION = 'left-to-operators';

/** The gate's one condition for all operators. */
export function operatorCondition(syntax: ConditionSyntax, operators: readonly OperatorWrites[]): MatchCondition {
  return { name: OPERATOR_CONDITION, expression: `!(\n${syntax.anyOf(operators.flatMap(votedExclusions))}\n)` };
}

/** The part of an operator's exclusions that both entries have. It is never empty. */
export const recordedExclusions = (writes: OperatorWrites): readonly Exclusion[] =>
  votedExclusions(writes).filter((entry) => entry.class === 'record');

/** The operators at the end of the record entry's last condition. */
export function orOperators(syntax: ConditionSyntax, operators: readonly OperatorWrites[]): string {
  return ` ||\n${syntax.anyOf(operators.flatMap(recordedExclusions))}`;
}

/** The users that conditions of this edition name, in the order of their first appearance. */
export function usersIn(conditions: Json | undefined, edition: number): readonly string[] {
  const text = isList(conditions) ? conditions.map((condition) => textAt(condition, 'expression')).join('\n') : '';
  const users = Array.from(text.matchAll(syntaxOf(edition).userPattern), ([, user = '']) => user);
  return [...new Set(users)].filter(isPlainName);
}
