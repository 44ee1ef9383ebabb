import type { Command } from 'commander';
import { decisions } from '../../../src/review/records/decisions.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';

/** cobra's directive "no files", which kubectl's own completion understands from `kubectl_complete-chain`. */
const noFiles = ':4';
const filesToo = ':0';

const scripts: Readonly<Record<string, string>> = {
  bash: `# Completion for kubectl-chain; for "kubectl chain", kubectl runs kubectl_complete-chain.
_kubectl_chain() {
  local IFS=$'\\n'
  COMPREPLY=($(kubectl-chain __complete "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null | grep -v '^:'))
}
complete -F _kubectl_chain kubectl-chain
`,
  zsh: `#compdef kubectl-chain
_kubectl_chain() {
  local -a found
  found=(\${(f)"$(kubectl-chain __complete "\${words[@]:1:CURRENT-1}" 2>/dev/null | grep -v '^:')"})
  compadd -a found
}
compdef _kubectl_chain kubectl-chain
`,
  fish: `complete -c kubectl-chain -f -a '(kubectl-chain __complete (commandline -opc)[2..] (commandline -ct) 2>/dev/null | string match -v ":*")'
`,
  powershell: `Register-ArgumentCompleter -Native -CommandName kubectl-chain -ScriptBlock {
  param($wordToComplete, $commandAst, $cursorPosition)
  $words = @($commandAst.CommandElements | Select-Object -Skip 1 | ForEach-Object { $_.ToString() })
  if ($wordToComplete -eq '') { $words += '' }
  kubectl-chain __complete @words 2>$null | Where-Object { $_ -notlike ':*' }
}
`,
};

export async function completion(terminal: Terminal, shell: string): Promise<void> {
  const script = Object.hasOwn(scripts, shell) ? scripts[shell] : undefined;
  if (script === undefined) throw usageError(`completion ${shell}: must be one of ${Object.keys(scripts).join(', ')}`);
  terminal.stdout(script);
}

/** By flag, or by command and flag if other commands give it another meaning. */
const choices: Readonly<Record<string, readonly string[]>> = {
  '--output': ['table', 'wide', 'json', 'yaml', 'name', 'jsonpath=', 'custom-columns='],
  '-o': ['table', 'wide', 'json', 'yaml', 'name', 'jsonpath=', 'custom-columns='],
  '--decision': decisions,
  '--operation': ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'],
  '--state': [
    'OPEN',
    'APPROVED',
    'REJECTED',
    'WITHDRAWN',
    'EXPIRED',
    'SUPERSEDED',
    'UNAVAILABLE',
    'EXECUTED',
    'FAILED',
  ],
  'wait --for': ['approved', 'executed', 'rejected'],
  '--wait-for': ['healthy'],
  'propose access --allow': ['exec', 'port-forward', 'delete-pod', 'restart', 'scale'],
  '--role': ['member', 'proposer', 'operator', 'auditor', 'emergency', 'directory', 'page'],
};
const shells = Object.keys(scripts);

/** Candidates for the last of `words`, one per line, and cobra's directive. */
export async function complete(terminal: Terminal, program: Command, words: readonly string[]): Promise<void> {
  const typed = words.at(-1) ?? '';
  const before = words.slice(0, -1);
  let command = program;
  for (const word of before)
    command = command.commands.find((sub) => sub.name() === word || sub.aliases().includes(word)) ?? command;
  const options = [...command.options, ...program.options].filter((option) => !option.hidden);
  const last = before.at(-1) ?? '';
  const pending = options.find((option) => option.required && (option.short === last || option.long === last));
  let candidates: readonly string[];
  const path = [command.parent?.parent ? command.parent.name() : [], command.name()].flat().join(' ');
  const names = async (place: string): Promise<readonly string[]> =>
    (await import('./completion-names.ts')).namesAt(terminal, place, before, typed);
  if (pending !== undefined)
    candidates = choices[`${path} ${last}`] ?? choices[last] ?? (await names(`${path} ${pending.long}`));
  else if (typed.startsWith('-')) candidates = options.flatMap(({ long, short }) => long ?? short ?? []);
  else if (command.name() === 'completion') candidates = shells;
  else if (command.registeredArguments.length > 0) candidates = await names(path);
  else candidates = command.commands.map((sub) => sub.name()).filter((name) => !name.startsWith('__'));
  const fits = candidates.filter((candidate) => candidate.startsWith(typed));
  const wantsFile =
    pending !== undefined && (/<(file|directory)>/.test(pending.flags) || (last === '--key' && fits.length === 0));
  terminal.stdout([...fits, wantsFile ? filesToo : noFiles, ''].join('\n'));
}
