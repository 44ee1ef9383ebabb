import { Command, Help } from 'commander';
import { auditCommands } from './audit/history/commands.ts';
import { changeCommands } from './change/changes/commands.ts';
import { clusterRecordCommands } from './configuration/cluster-records/commands.ts';
import { peopleCommands } from './configuration/people/commands.ts';
import { committeeCommands } from './configuration/committee/commands.ts';
import { emergencyCommands } from './emergency/commands.ts';
import { engineCommands } from './optional/engine/commands.ts';
import { evidenceCommands } from './audit/evidence/commands.ts';
import { exemptionCommands } from './configuration/exemptions/commands.ts';
import { feedCommands } from './audit/feed/commands.ts';
import { findingCommands } from './audit/findings/commands.ts';
import { foundingCommands } from './installation/founding/commands.ts';
import { gateCommands } from './installation/gate/commands.ts';
import { governCommands } from './configuration/govern/commands.ts';
import { keyCommands } from './keys/commands.ts';
import { meteringCommands } from './optional/metering/commands.ts';
import { storeCommands } from './optional/store/commands.ts';
import { nodeCommands } from './installation/node/commands.ts';
import { notaryCommands } from './audit/notary/commands.ts';
import { parameterCommands } from './configuration/parameters/commands.ts';
import { policyCommands } from './configuration/policies/commands.ts';
import { proposalCommands } from './core/proposals/commands.ts';
import { releaseCommands } from './optional/releases/commands.ts';
import { reportCommands } from './audit/report/commands.ts';
import { serviceBindingCommands } from './optional/service-bindings/commands.ts';
import { shellCommands } from './shell/commands.ts';
import { statusCommands } from './installation/status/commands.ts';
import { taskCommands } from './optional/tasks/commands.ts';
import type { CommandDefinition, Example } from './core/terminal/command-definition.ts';
import { globalOptions } from './core/terminal/flags.ts';
import { refuseRepeatedFlags, repeatedFlagText } from './core/terminal/repeated-flags.ts';
import type { Terminal } from './core/terminal/terminal.ts';
import { trialCommands } from './installation/trial/commands.ts';
import { voteCommands } from './change/votes/commands.ts';
import { whoCanCommands } from './core/who-can/commands.ts';

type Handler = () => Promise<number | void>;
interface Flags {
  readonly output?: string;
  readonly clusterName?: readonly string[];
}

/** The help lists only the names of these commands, in one line. */
const OPTIONAL = 'Optional features:';

/** The commands of each subject, under the headings of the help. */
const GROUPS: Readonly<Record<string, readonly (readonly CommandDefinition[])[]>> = {
  'Change Commands:': [changeCommands, proposalCommands, voteCommands],
  'Emergency Commands:': [emergencyCommands],
  'Audit Commands:': [auditCommands, reportCommands, findingCommands, evidenceCommands, feedCommands, notaryCommands],
  'Configuration Commands:': [
    governCommands,
    policyCommands,
    exemptionCommands,
    clusterRecordCommands,
    committeeCommands,
    peopleCommands,
    parameterCommands,
  ],
  'Installation and Health Commands:': [
    trialCommands,
    nodeCommands,
    foundingCommands,
    gateCommands,
    whoCanCommands,
    statusCommands,
  ],
  'Key and Trust Commands:': [keyCommands],
  'Other Commands:': [shellCommands],
  [OPTIONAL]: [serviceBindingCommands, releaseCommands, taskCommands, meteringCommands, storeCommands, engineCommands],
};

/** The first screen of the help. */
const DAILY: readonly Example[] = [
  ['propose a change; apply it once approved', 'propose change -f FILE --apply'],
  ['review the proposals awaiting your vote', 'vote'],
  ['read a proposal, and approve it', 'approve ID'],
  ['read a proposal, and reject it', 'reject ID -m REASON'],
  ['apply an approved change', 'apply ID'],
  ['see who changed and approved an object', 'audit KIND/NAME -n NAMESPACE'],
  ['see what is governed or needs attention', 'status'],
];

const EMERGENCIES: readonly Example[] = [
  ['on call: act first, get votes afterwards', 'breakglass open -n NS --incident ID'],
  ['ask for 1h of exec, restart and scale', 'propose access -n NS --reason TEXT'],
  ['stop even approved changes for 1h', 'brake -n NS --reason TEXT'],
  ['suspend a lost or stolen key', 'keys freeze MEMBER'],
];

const firstWordOf = ({ usage }: CommandDefinition): string => usage.split(' ', 1)[0] ?? '';

/** Whether a command has this name. An alias is not a name. */
export const isCommand = (word: string): boolean =>
  Object.values(GROUPS)
    .flat(2)
    .some((definition) => firstWordOf(definition) === word);

/**
 * All commands with their flags. `run` gets the chosen one, and stores its exit code. If `firstWord` is the name of a command, the others are left
 * out, which saves time.
 */
export function buildProgram(terminal: Terminal, run: (handler: Handler) => Promise<void>, firstWord = ''): Command {
  const isNamed = isCommand(firstWord);
  const examples = new Map<Command, readonly Example[]>();
  const program = new Command('kubectl chain')
    .description('Propose changes to a cluster, vote on them, and audit who changed what')
    .usage('COMMAND [flags]')
    .configureHelp({
      showGlobalOptions: true,
      sortSubcommands: false,
      // Without their arguments, as in kubectl: the descriptions need the room.
      subcommandTerm: (command) => [command.name(), ...command.aliases()].join('|'),
      formatHelp: (command, helper) => helpText(command, helper, examples.get(command) ?? []),
    })
    .configureOutput({ writeOut: terminal.stdout, writeErr: terminal.stderr })
    .showHelpAfterError('See `kubectl chain --help` and `kubectl chain <command> --help`.')
    .exitOverride();
  for (const option of globalOptions()) program.addOption(option);

  const setAction = (
    command: Command,
    body: NonNullable<CommandDefinition['run']>,
    { ownOutput = [], checksOutput, takesSeveralClusters }: Partial<CommandDefinition> = {},
  ): void => {
    command.action(async (...given: unknown[]) => {
      const words = given
        .slice(0, -2)
        .flat()
        .filter((word) => word !== undefined) as string[];
      const { clusterName: clusterNames, ...others } = withoutEmpty(command);
      if (new Set(clusterNames?.filter(Boolean)).size > 1 && takesSeveralClusters !== true)
        command.error(`error: ${repeatedFlagText('--cluster-name')}`);
      const clusters = clusterNames && { clusterNames, clusterName: clusterNames.findLast(Boolean) ?? '' };
      const options = { ...others, ...clusters, commandName: nameOf(command) };
      await run(async () => {
        if (options.output !== undefined && !ownOutput.includes(options.output) && checksOutput !== true)
          (await import('./core/output/print.ts')).checkOutput(options.output);
        return body(terminal, words, options as never);
      });
    });
  };

  for (const [heading, subjects] of Object.entries(GROUPS)) {
    program.commandsGroup(heading);
    for (const definition of subjects.flat()) {
      if (isNamed && firstWordOf(definition) !== firstWord) continue;
      const command = addCommand(program, definition);
      if (heading === OPTIONAL) command.helpGroup(OPTIONAL);
      examples.set(command, definition.examples);
      if (definition.run !== undefined) setAction(command, definition.run, definition);
    }
  }

  const complete = program.command('__complete [words...]', { hidden: true }).allowUnknownOption().helpOption(false);
  setAction(complete, async () =>
    (await import('./shell/completion.ts')).complete(terminal, program, terminal.completionWords ?? []),
  );
  return refuseRepeatedFlags(program).commandsGroup('Other Commands:').helpCommand(true);
}

/** The words after `kubectl chain`, such as `propose upgrade`. */
const nameOf = (command: Command): string =>
  command.parent?.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name();

function addCommand(program: Command, { usage, alias, description, flags }: CommandDefinition): Command {
  const [, parentName, own = usage] = /^([a-z]+) ([a-z].*)$/.exec(usage) ?? [];
  const parent = parentName === undefined ? program : program.commands.find((one) => one.name() === parentName);
  if (parent === undefined) throw new Error(`${usage} is defined before ${parentName}`);
  const command = parent.command(own).description(description).exitOverride();
  if (alias !== undefined) command.alias(alias);
  return flags?.(command) ?? command;
}

/**
 * As in kubectl, a flag with an empty value (often an unset variable of a script) is absent, so it has its default. Not so one that must be there, and
 * `--key`: another key would sign.
 */
function withoutEmpty(target: Command): Flags {
  const given = Object.entries(target.optsWithGlobals<Flags>()).map(([name, value]): [string, unknown] => {
    const option = target.options.find((one) => one.attributeName() === name);
    const isMeant = value !== '' || option?.mandatory === true || name === 'key';
    return [name, isMeant ? value : (option?.defaultValue as unknown)];
  });
  return Object.fromEntries(given.filter(([, value]) => value !== undefined));
}

/** In the order of kubectl: description, examples, commands, and last the flags, of which there are many. */
function helpText(command: Command, helper: Help, examples: readonly Example[]): string {
  const [usage, description, ...lists] = Help.prototype.formatHelp
    .call(helper, command, helper)
    .trimEnd()
    .split('\n\n');
  const isFlags = (list: string): boolean => /^(Global )?Options:/.test(list);
  const shown = examples.map(([purpose, words]) => `  # ${purpose}\n  kubectl chain ${words}`);
  const optional = helper.visibleCommands(command).filter((one) => one.helpGroup() === OPTIONAL);
  const sections = [
    usage,
    description,
    ...(command.parent === null ? [dailyText()] : []),
    ...(shown.length === 0 ? [] : [`Examples:\n${shown.join('\n\n')}`]),
    ...lists.filter((list) => !isFlags(list) && !list.startsWith(OPTIONAL)),
    ...(optional.length === 0 ? [] : [`${OPTIONAL} ${optional.map((one) => one.name()).join(', ')}`]),
    ...lists.filter(isFlags),
  ];
  return `${sections.join('\n\n')}\n`;
}

function dailyText(): string {
  const width = Math.max(...[...DAILY, ...EMERGENCIES].map(([, words]) => words.length));
  const rows = (list: readonly Example[]): string =>
    list.map(([purpose, words]) => `  ${words.padEnd(width)}  ${purpose}\n`).join('');
  return `Daily Commands:\n${rows(DAILY)}\nIn an Emergency:\n${rows(EMERGENCIES)}\nTo get started, see \`init\` or \`join\`. All commands follow; each has --help.`;
}
