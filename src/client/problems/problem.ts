/** What `status`, `check`, the trials and the notifications report as being wrong, and what their reader can do about it. */
import { command, joined, partsOf, plainText, type Part, type Sentence, type Text } from '../../text/sentence.ts';
import type { Problem } from '../../types/problem.ts';

export type { Problem };

const withSeverity =
  (severity: Problem['severity']) =>
  (kind: string, text: Text, ...remedies: readonly Text[]): Problem => ({ kind, severity, text, remedies });

export const alarm = withSeverity('alarm');
export const fault = withSeverity('fault');
export const warning = withSeverity('warning');
export const note = withSeverity('note');

export const problemLine = ({ text, remedies }: Problem): Sentence => joined([text, ...remedies], '. ');

/** For JSON, and for comparisons. */
export const plainLine = (problem: Problem): string => plainText(problemLine(problem));

/** Several nodes or clusters may report the same problem. */
export const distinctProblems = (problems: readonly Problem[]): readonly Problem[] => [
  ...new Map(problems.map((one) => [plainLine(one), one])).values(),
];

export const prefixed = <P extends Problem>(prefix: Text, problem: P): P => ({
  ...problem,
  text: joined([prefix, problem.text]),
});

/** A permission in Kubernetes, which `status/remedies.ts` spells out. */
export type Permission =
  | `${'read' | 'change'}-${'gate' | 'node'}`
  | `${'read' | 'enter' | 'delete'}-pod`
  | 'read-logs'
  | 'list-pods'
  | 'change-machine';

/** `scale` takes both a proposal and a change of the node. */
export type Right = Permission | 'propose' | 'scale' | { readonly voteOn: number };

export interface OfferedPart extends Part {
  readonly needs?: Right | undefined;
  readonly beginsSentence?: boolean | undefined;
}

/** A command for the reader, after a verb such as "run". For a reader who lacks the right, `status` replaces the verb with "ask alice to run". */
export function offered(needs: Right, line: string, verb = ''): Sentence {
  const parts: readonly OfferedPart[] = [
    { type: 'words', value: verb && `${verb} ` },
    { type: 'command', value: line, needs, beginsSentence: verb === 'Run' },
  ];
  return { parts };
}

export const toPropose = (what: string, verb?: string) => offered('propose', `kubectl chain propose ${what}`, verb);
export const onNode = (what: string, verb?: string) => offered('change-node', `kubectl chain node ${what}`, verb);
export const toInstall = (verb?: string) => offered('change-gate', 'kubectl chain install', verb);
export const SEE_STATUS = command('kubectl chain status');

export const commandsIn = (text: Text): readonly OfferedPart[] =>
  partsOf(text).filter(({ type }) => type === 'command');
