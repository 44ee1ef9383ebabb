import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { fileFlags, keyFlags, outputFlags, proposalFlags } from '../../core/terminal/flags.ts';

export const taskCommands: readonly CommandDefinition[] = [
  {
    usage: 'tasks [task]',
    alias: 'task',
    description: 'list tasks: Jobs that run in several clusters so that their results can be compared',
    examples: [
      ['List the newest tasks', 'tasks'],
      ['Print the result of task 12', 'tasks 12 --value'],
    ],
    flags: (command) =>
      keyFlags(outputFlags(command)).option('--value', "print only the majority's result, verified against its hash"),
    run: async (terminal, [word], options) => (await import('./list-tasks.ts')).tasks(terminal, word, options),
  },
  {
    usage: 'propose task',
    description:
      'propose the same Job for several clusters (repeat --cluster-name); a result is accepted if more than half of the clusters report it',
    examples: [
      [
        'Propose to run a Job in three clusters',
        'propose task -f job.yaml --cluster-name factory --cluster-name shop --cluster-name depot',
      ],
    ],
    takesSeveralClusters: true,
    flags: (command) =>
      fileFlags(proposalFlags(command)).option(
        '-n, --namespace <namespace>',
        'namespace of the Job if it does not set one',
      ),
    run: async (terminal, _words, options) => (await import('./propose-task.ts')).proposeTask(terminal, options),
  },
];
