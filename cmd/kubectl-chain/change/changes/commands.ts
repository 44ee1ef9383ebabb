import { Option, type Command } from 'commander';
import { allowFlag } from '../../configuration/exemptions/commands.ts';
import type { CommandDefinition } from '../../core/terminal/command-definition.ts';
import { collect, proposalFlags, signingFlags, sourceFlags } from '../../core/terminal/flags.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import type { TermFlags } from './asked-terms.ts';
import type { ProposeChartOptions } from './helm/predict-chart.ts';

function termFlags(command: Command): Command {
  return proposalFlags(command)
    .option(
      '--not-before <time>',
      'make the approval valid only from this time, such as "2027-01-02 22:00"; local time unless you add a time zone, such as +01:00 or Europe/Berlin',
    )
    .option(
      '--not-after <time>',
      "make the approval valid until this time, or for a duration such as 7d, counted from now or from --not-before (default: the policy's deadlines.execution)",
    )
    .option('--applier <user>', 'only this Kubernetes user may apply the changes')
    .option(
      '--pass-brake <id>',
      'allow the changes even during this planned brake; the proposal then also needs the votes that could end the brake; repeat for several',
      collect,
    )
    .option(
      '--source <url>',
      'where the changes come from, such as a pull request; voters see it as your unverified statement',
    )
    .option(
      '--commit <hash>',
      'with --source: the commit that the changes come from; replaces your earlier proposal for that source, unless the result is the same',
    );
}

async function withTerms<T extends TermFlags>(terminal: Terminal, options: T): Promise<T> {
  return { ...options, terms: (await import('./asked-terms.ts')).askedTerms(options, terminal.nowMs()) };
}

function applyFlags(command: Command): Command {
  command
    .option('--check', 'do not propose anything; the exit code says whether exactly these changes are approved')
    .option(
      '--apply',
      'also add your vote if it counts, wait for the approval, and apply the changes; if the command is interrupted, run it again to continue',
    )
    .option(
      '--timeout <duration>',
      'with --apply: how long to wait for the votes, and for the approval to become valid (default: no limit)',
    )
    .option(
      '--exempt <namespace:name>',
      'also propose a permanent exemption, based on its RBAC, for this ServiceAccount of a Helm hook, operator or controller; if the account is being deleted, keep its exemption; repeat for several',
      collect,
    );
  return allowFlag(command);
}

export const changeCommands: readonly CommandDefinition[] = [
  {
    usage: 'propose',
    description: "propose a change to the cluster or to the chain's configuration",
    examples: [
      ['Propose the objects in a file', 'propose change -f web.yaml'],
      ['Propose a policy', 'propose policy -f policy.yaml'],
    ],
  },
  {
    usage: 'propose change [helm-arguments...]',
    description:
      'propose the changes that `kubectl apply` would make; repeat --cluster-name to propose one release for several clusters',
    examples: [
      [
        'Propose what `kubectl apply -f web.yaml` would change',
        'propose change -f web.yaml --reason "CHG-7: new image"',
      ],
      ['Propose the change, wait for the votes, and apply it', 'propose change -f web.yaml --apply'],
      [
        'Show which changes in a kustomization need votes, without signing anything',
        'propose change -k overlays/prod --dry-run',
      ],
      [
        'Propose a Helm release, with its tests and its rollback',
        'propose change --helm -- upgrade --install web ./chart -n shop -f values.yaml --atomic',
      ],
      ['In a pipeline: check that a release is approved', 'propose change -f release.yaml --check -o json'],
      ['Propose one release for two clusters', 'propose change -f release/ --cluster-name factory --cluster-name shop'],
      ['Propose to undo the change in record 42', 'propose change --undo 42'],
      ['Propose to undo all changes that were made with break-glass 58', 'propose change --undo breakglass/58 --apply'],
    ],
    takesSeveralClusters: true,
    flags: (command) =>
      applyFlags(sourceFlags(termFlags(command)))
        .option('-n, --namespace <namespace>', 'namespace for objects that do not specify one')
        .option(
          '--helm',
          'propose the changes of a Helm install or upgrade, whose arguments follow --; with --apply, run Helm once they are approved',
        )
        .option(
          '--oci-digest <digest>',
          "with --helm and --applied-by helmrelease/...: the digest of the OCIRepository, which Flux adds to the chart's version",
        )
        .option(
          '--server-side',
          'propose the result of a server-side apply, or with =false of a client-side apply (default: the setting in your kuberc, otherwise the method that was used last time; with --apply also server-side for an object over 256 KiB)',
        )
        .option('--force-conflicts', 'with --server-side: take over fields that other managers own')
        .option('--field-manager <name>', 'field manager of the tool that will apply the objects')
        .option('--validate <mode>', 'as in `kubectl apply`: strict (default), warn or ignore')
        .option(
          '--prune',
          'also propose to delete objects that are no longer in the files, like `kubectl apply --prune`',
        )
        .option('-l, --selector <labels>', 'consider only objects with these labels; this also limits --prune')
        .option('--all', 'with --prune: consider all objects, whatever their labels')
        .option(
          '--prune-allowlist <group/version/kind>',
          'with --prune: delete only objects of this kind; repeat for several',
          collect,
        )
        .option(
          '--applied-by <tool>',
          'the tool that will apply the objects, so that the proposal includes its labels and annotations: helm/RELEASE, argocd/APPLICATION, flux/NAMESPACE/KUSTOMIZATION, helmrelease/NAMESPACE/NAME[/RELEASE] or opentofu',
        )
        .option(
          '--tracking-label <key>',
          'with --applied-by argocd/APPLICATION: the label that Argo CD uses to track objects, if it does not use an annotation',
        )
        .option(
          '--rendered-again <file>',
          'a second rendering of the same chart, used to detect random values; the command fails if such a value would need votes',
        )
        .option(
          '--previous <file>',
          'with --applied-by: the objects that the tool applied last time, so that deletions are proposed too; Helm needs this only if you cannot read its release Secrets',
        )
        .option(
          '--recreate <type/name>',
          'propose to delete this object and create it again, which an immutable field needs unless the deletion does no harm; repeat for several',
          collect,
        )
        .option(
          '--cascade <strategy>',
          'how to delete the dependents of a recreated object: background (default), foreground or orphan',
        )
        .option(
          '--undo <record>',
          'propose to undo the changes of this record, breakglass/ID or finding/ID; repeat for several',
          collect,
        )
        // What `--server-side=false` and the like become, which override a default of the kuberc.
        .addOption(new Option('--no-server-side').hideHelp())
        .addOption(new Option('--no-force-conflicts').hideHelp())
        .addOption(new Option('--no-prune').hideHelp())
        .addOption(new Option('--no-all').hideHelp())
        .addOption(new Option('--no-recursive').hideHelp()),
    run: async (terminal, words, given: ProposeChartOptions & TermFlags) => {
      const options = await withTerms(terminal, given);
      return options.helm === true || options.ociDigest !== undefined || words.length > 0
        ? (await import('./helm/propose-chart.ts')).proposeChart(terminal, words, options)
        : (await import('./propose-change.ts')).proposeChange(terminal, options);
    },
  },
  {
    usage: 'propose delete [what...]',
    description: 'propose to delete the named objects (TYPE/NAME...) or the objects in files, all in one proposal',
    examples: [
      ['Propose to delete a Deployment and its Service', 'propose delete deployment/web service/web -n shop'],
      ['Propose all changes that `helm uninstall web` would make', 'propose delete --applied-by helm/web -n shop'],
    ],
    flags: (command) =>
      applyFlags(sourceFlags(termFlags(command)))
        .option('-n, --namespace <namespace>', 'namespace for objects that do not specify one')
        .option('--applied-by <tool>', 'given helm/RELEASE, propose all changes that `helm uninstall` would make')
        .option('--cascade <strategy>', 'how to delete dependents: background (default), foreground or orphan')
        .option('--grace-period <seconds>', 'how long a Pod may take to shut down; 0 forces its deletion')
        .option('--now', 'the same as --grace-period=1')
        .option('--force', 'the same as --grace-period=0: remove a Pod without waiting for its containers to stop'),
    run: async (terminal, words, options) =>
      (await import('./propose-delete.ts')).proposeDelete(terminal, words, await withTerms(terminal, options)),
  },
  {
    usage: 'propose again <proposal> [what...]',
    description:
      'ask for another vote on the changes of a rejected or expired proposal; add RESOURCE/NAME... to select only some of them',
    examples: [
      [
        'Ask again for a shell in a Pod, after voters rejected the request',
        'propose again 7 --reason "INC-12: the logs do not show it"',
      ],
      ['Propose one object of a rejected release', 'propose again 7 configmaps/web'],
    ],
    flags: termFlags,
    run: async (terminal, words, options) =>
      (await import('./propose-again.ts')).proposeAgain(terminal, words, await withTerms(terminal, options)),
  },
  {
    usage: 'apply <proposal>',
    description: 'send the approved change to the API server, exactly as it was approved',
    examples: [
      ['Make the changes that proposal 7 approved', 'apply 7'],
      ['Check that the API server would accept them', 'apply 7 --dry-run'],
    ],
    flags: signingFlags,
    run: async (terminal, [word = ''], options) => (await import('./apply.ts')).apply(terminal, word, options),
  },
];
