/** How a condition finds the rows of the requester in its table. The text of a released edition never changes. */

export const ANY = '*';
const USER = 'request.userInfo.username';

export interface Table {
  /** The text of all rows of each actor. An actor is a user, a prefix and `*`, or `*` for anyone. */
  readonly byActor: ReadonlyMap<string, string>;
  /** `group/resource/subresource` of each row for anyone. */
  readonly resourcesOfAnyone: readonly string[];
  /** CEL that is true if one of these rows covers the request. */
  readonly search: (rows: string) => string;
}

export interface TableLayout {
  readonly write: (table: Table) => string;
  /** The rows of this actor, from each table in the expression. */
  readonly read: (expression: string, actor: string) => readonly string[];
  /** Captures the actors in an expression. */
  readonly userPattern: RegExp;
}

/** Edition 5: one string, with two lines for each actor. An unknown actor gets the first line, which is empty. */
export const linesLayout: TableLayout = {
  write: ({ byActor, search }) => {
    const lookUp = (actor: string): string => search(`lines[lines.indexOf('by ' + ${actor}) + 1]`);
    return [
      `['''`,
      ...[...byActor].flatMap(([actor, rows]) => [`by ${actor}`, rows]),
      `'''.split('\\n')].all(lines,`,
      `${forRequester(byActor, lookUp)})`,
    ].join('\n');
  },
  read: (expression, actor) => textsBetween(expression, `\nby ${actor}\n`, '\n'),
  userPattern: /^by (.+)/gm,
};

/**
 * Since edition 6: a map, which the API server builds once, when it compiles the condition. Most requests that reach a webhook have no rows at all,
 * and the first test ends their search.
 */
export const mapLayout: TableLayout = {
  write: (table) => {
    const { byActor, search } = table;
    const lookUp = (actor: string): string => `${actor} in table && ${search(`table[${actor}]`)}`;
    return [
      '[{',
      ...[...byActor].map(([actor, rows]) => `'${actor}': '${rows}',`),
      `}].all(table, (${mayHaveRows(table)}) &&`,
      `${forRequester(byActor, lookUp)})`,
    ].join('\n');
  },
  read: (expression, actor) => textsBetween(expression, `\n'${actor}': '`, `'`),
  userPattern: /^'(.+)': ';/gm,
};

function mayHaveRows({ byActor, resourcesOfAnyone }: Table): string {
  if (resourcesOfAnyone.includes(ANY)) return 'true';
  const resources = [...new Set(resourcesOfAnyone.map((one) => `'${one.split('/')[1]}'`))];
  const prefixes = prefixesIn(byActor);
  return [
    `${USER} in table`,
    ...(resources.length === 0 ? [] : [`request.resource.resource in [${resources.join(', ')}]`]),
    ...(prefixes.length === 0 ? [] : [`${USER}.matches('^(${prefixes.join('|')})')`]),
  ].join(' || ');
}

/** Tries each actor under which the table may have rows for the requester. The `.` keeps a user without a prefix from being tried as anyone twice. */
function forRequester(byActor: Table['byActor'], lookUp: (actor: string) => string): string {
  const prefixes = prefixesIn(byActor);
  const actors = [
    ...(byActor.has(ANY) ? [`'${ANY}'`] : []),
    USER,
    ...(prefixes.length === 0 ? [] : [`${USER}.find('^(${prefixes.join('|')}|.)') + '${ANY}'`]),
  ];
  return actors.length === 1 ? lookUp(USER) : `[${actors.join(', ')}].exists(actor, ${lookUp('actor')})`;
}

const prefixesIn = (byActor: Table['byActor']): readonly string[] =>
  [...byActor.keys()].filter((actor) => actor !== ANY && actor.endsWith(ANY)).map((actor) => actor.slice(0, -1));

export const textsBetween = (text: string, start: string, end: string): readonly string[] =>
  text
    .split(start)
    .slice(1)
    .map((rest) => rest.slice(0, rest.indexOf(end)));
