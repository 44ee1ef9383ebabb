import { inline } from '../../../src/text/terminal.ts';

/** What people type from the habits of kubectl and of code review, and what they mean. The first that fits counts. Commander finds misspellings itself. */
const NEAR_MISSES: readonly (readonly [typed: RegExp, meant: string])[] = [
  [/^(?:show|describe|get) (proposal|finding|record)s?[ /]#?(\d+)/, 'show $1/$2'],
  [/^(?:describe|review|diff) (?:proposals?\/|#)?(\d+)/, 'show proposal/$1'],
  [/^(?:get|list|show|describe) findings?(?= -|$)|^findings?(?= -|$)/, 'audit --findings'],
  [
    /^(?:get|list|show|describe) (proposals|policy|policies|members|validators|clusters|bindings|params|releases|tasks|blocks|status)\b/,
    '$1',
  ],
  [/^(?:get|list|show|describe) proposal(?= -|$)|^(?:get|list|ls)(?= -|$)/, 'proposals'],
  [/^(?:get|list|show) (keys|trust)\b/, '$1 list'],
  [/^describe(?= -|$)/, 'show proposal/ID'],
  [/^(?:describe|show)(?= [a-z.]+\/\D)|^(?:logs?|history)(?= |$)/, 'audit'],
  [/^vote (approve|reject)(?= )/, '$1'],
  [/^vote (\S+) (approve|reject|abstain)(?= |$)/, 'vote $1 --$2'],
  [/^(?:vote )?abstain (\S+)/, 'vote $1 --abstain'],
  [/^(\w+) proposals? #?(\d+)/, '$1 $2'],
  [/^vote (\d+)$/, 'approve $1'],
  [/^(?:accept|lgtm)(?= )/, 'approve'],
  [/^(?:deny|decline|veto)(?= )/, 'reject'],
  [/^(?:cancel|close)(?= )/, 'withdraw'],
  [/^comment (\d+) (?!-)/, 'comment $1 -m '],
  [/^(?:propose|apply|create)(?= -[fk])/, 'propose change'],
  [/^diff(?= -[fk])/, 'propose change --dry-run'],
  [/^delete(?= )/, 'propose delete'],
];

/** For a command line that was refused; empty if nothing is near. */
export function nearMissHint(args: readonly string[]): string {
  // Logs of pipelines keep what is printed.
  const secret = args.findIndex((word) => /^--(token|password)\b/.test(word));
  const line = (secret < 0 ? args : args.slice(0, secret)).map(quoted).join(' ');
  const meant = NEAR_MISSES.find(([typed]) => typed.test(line));
  const hint = meant === undefined ? line : line.replace(...meant);
  return hint === line ? '' : `\nDid you mean this?\n  kubectl chain ${inline(hint)}\n`;
}

const quoted = (word: string): string => (/^[\w#./:=,@-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);
