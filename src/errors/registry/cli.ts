import { entry } from '../define.ts';

export const cliErrors = {
  CLI_USAGE: entry<{ problem: string }>(
    400,
    (p) => p.problem,
    'See `kubectl chain --help` and `kubectl chain <command> --help`.',
  ),
  CLI_OLD_RULES: entry<{ version: number; needed: number }>(
    409,
    (p) =>
      `this chain uses version ${p.version} of the chain rules, and this command needs version ${p.needed} or later`,
    'Until the members vote for newer rules, you can only read, export, verify and back up the chain. Upgrade every node (`kubectl chain node upgrade` for a pod), and run `kubectl chain propose upgrade`. The members then run `kubectl chain approve ID`.',
  ),
  CLI_UPGRADE_TOO_EARLY: entry<{
    version: number;
    behind: readonly { readonly org: string; readonly reason: string }[];
  }>(
    409,
    (p) =>
      `cannot confirm that every node supports version ${p.version} of the chain rules: ${p.behind.map(({ org, reason }) => `${org} ${reason}`).join(', ')}`,
    'Ask these organisations to upgrade, and add their endpoints with `kubectl chain trust add`. To continue without an organisation, use --without ORG: its node will then stop until it is upgraded. To propose an earlier version, use --to VERSION.',
  ),
  CLI_NOT_FOUND: entry<{ what: string; isUnconfirmed?: boolean }>(
    404,
    (p) => `${p.what} was not found${p.isUnconfirmed === true ? ' (unconfirmed: the node may be behind)' : ''}`,
    'To see what exists, run `kubectl chain audit` or `kubectl chain proposals`.',
  ),
  CLI_NO_RESULT: entry<{ task: number; reason: string }>(
    404,
    (p) => `task ${p.task} has no valid result: ${p.reason}`,
    'See what each cluster reported: kubectl chain tasks ID -o yaml. To run the Job again, give it another name.',
  ),
  CLI_NOT_ARCHIVED: entry<{ proposal: number }>(
    404,
    (p) =>
      `proposal/${p.proposal} has ended and been archived, but none of the nodes that answered has it in its archive`,
    'Ask another node with --endpoint. `kubectl chain audit --proposal ID` lists its records.',
  ),
  CLI_FILE: entry<{ file: string; reason: string }>(
    400,
    (p) => `${p.file}: ${p.reason}`,
    'Check the path, the permissions and the content of the file.',
  ),
  CLI_BUNDLE_TRUST: entry<{ found: string }>(
    400,
    (p) => `the evidence bundle belongs to the chain ${p.found}, which you do not trust`,
    'Ask somebody who runs that chain for its genesis hash, which identifies it. If it matches the one above, use --genesis HASH.',
  ),
  CLI_CONFIG: entry<{ file: string; line: number; column: number; problem: string }>(
    400,
    (p) => `${p.file}:${p.line}:${p.column}: ${p.problem}`,
    'Correct the file at this line and column. Unknown fields are errors.',
  ),
  CLI_MISTAKES: entry<{ mistakes: readonly string[] }>(
    400,
    (p) => `the file has mistakes:\n${p.mistakes.join('\n')}`,
    'Nothing was proposed. Correct these lines, and repeat the command. `kubectl chain members export` prints a correct file.',
  ),
  CLI_TEMPLATE: entry<{ template: string; problem: string }>(
    400,
    (p) => `output template ${p.template}: ${p.problem}`,
    "Write the template as for kubectl: -o jsonpath='{.items[*].id}', -o custom-columns=ID:.id.",
  ),
  CLI_RESOURCE_TYPE: entry<{ type: string }>(
    400,
    (p) => `unknown resource type "${p.type}"`,
    'Use the plural and the API group, as in widgets.example.com/NAME.',
  ),
  CLI_CLUSTER: entry<{ problem: string; clusters: string }>(
    400,
    (p) => `${p.problem}; registered clusters: ${p.clusters}`,
    'Pass the name of a registered cluster with --cluster-name.',
  ),
  CLI_CONFIRM: entry<{ what: string }>(
    400,
    (p) => `cannot ask for confirmation without a terminal: ${p.what}`,
    'Check what would be signed with --dry-run, then run the command again with --yes.',
  ),
  CLI_DECLINED: entry<{ what: string }>(
    400,
    (p) => `cancelled, nothing was signed: ${p.what}`,
    'To go ahead, run the command again and answer y.',
  ),
  CLI_NO_KEY: entry<Record<never, never>>(
    400,
    () => 'no signing key is configured',
    'Use --key, set defaultKey in config.yaml, or generate a key: kubectl chain keys generate NAME --org ORG.',
  ),
  CLI_KEY_UNKNOWN: entry<{ key: string }>(
    404,
    (p) => `the key ${p.key} was not found`,
    'Use a path, a name from `kubectl chain keys list`, or ssh-agent:COMMENT.',
  ),
  CLI_KEY_FOREIGN: entry<{ keyId: string }>(
    403,
    (p) => `the key ${p.keyId} is not registered on this chain`,
    'Send your descriptor (the file with your public key) to a member of your company, who can add you: kubectl chain propose member -f DESCRIPTOR.',
  ),
  CLI_KEY_PERMISSION: entry<{ file: string; mode: string }>(
    400,
    (p) => `other users can read ${p.file} (mode ${p.mode})`,
    'Run chmod 600 on the file. If somebody may have read it, replace the key.',
  ),
  CLI_SSH_KEY: entry<{ file: string; reason: string; remedy?: string }>(
    400,
    (p) => `${p.file}: ${p.reason}`,
    'Use the .pub file of an Ed25519, P-256 or FIDO key. To make one: ssh-keygen -t ed25519 (on a token: -t ed25519-sk), then ssh-add.',
  ),
  CLI_AGENT: entry<{ reason: string; remedy?: string; isRefusal?: true }>(
    502,
    (p) => `ssh-agent: ${p.reason}`,
    'Start ssh-agent, add the key with ssh-add, and check SSH_AUTH_SOCK.',
  ),
  CLI_PASSPHRASE: entry<{ file: string }>(
    400,
    (p) => `the key ${p.file} is encrypted, and no passphrase was given`,
    'Use --passphrase-file, set KUBECTL_CHAIN_PASSPHRASE_FILE, or run the command in a terminal.',
  ),
  CLI_TERMS: entry<{ proposal: number }>(
    502,
    (p) => `the terms of proposal/${p.proposal} do not match their hash on the chain`,
    'Nothing was signed. Install the same release of the plugin as the nodes run. If you already have it, report a bug.',
  ),
  CLI_APPLY: entry<{ what: string; reason: string }>(
    409,
    (p) => `cannot apply ${p.what}: ${p.reason}`,
    'Apply the change with the tool that requested it, or propose it again.',
  ),
  CLI_NODE_ACCESS: entry<{ binding: string; namespace: string; todo: string; reason: string }>(
    403,
    (p) =>
      `the vote has taken effect, but the RoleBinding ${p.binding} in ${p.namespace} was not updated (${p.todo}): ${p.reason}`,
    'Ask a member who administers the cluster to run the same command (it needs no second vote), or edit the RoleBinding.',
  ),
  CLI_NOT_APPLIED: entry<{ reason: string; remedy?: string }>(
    409,
    (p) => `not applied: ${p.reason}`,
    'Run the same command again: it proposes the changes that are not approved yet. After a rejection, correct the change, or propose it without --apply to ask for another vote.',
  ),
  CLI_APPLY_REFUSED: entry<{ what: string }>(
    409,
    (p) => `not fully applied: the gate refused ${p.what}`,
    'Run the same command again: it proposes the remaining changes.',
  ),
  CLI_BODY: entry<{ proposal: number; object: string; reason: string }>(
    502,
    (p) => `cannot show proposal/${p.proposal}: the content of ${p.object} is unavailable: ${p.reason}`,
    'Nothing was signed: you can approve only what you have seen. Ask another node with --endpoint, or reject the proposal.',
  ),
  CLI_COMMAND_LINE: entry<{ shown: number; needed: number; reason: string }>(
    502,
    (p) =>
      `the command line of the request is unavailable: ${p.shown} of the ${p.needed} required nodes returned it: ${p.reason}`,
    'Run the refused command again: the nodes then keep its command line for the voters.',
  ),
  CLI_RECORDED_REFUSAL: entry<{ code: string; index: number; meaning: string }>(
    422,
    (p) => `the chain recorded the request (record ${p.index}) but refused it: ${p.meaning} [${p.code}]`,
    'See the record: kubectl chain show INDEX.',
  ),
  CLI_WAIT_TIMEOUT: entry<{ what: string; state: string; seconds: number; remedy?: string }>(
    504,
    (p) => `timed out after ${p.seconds} s waiting for ${p.what}: ${p.state}`,
    'Set a longer --timeout.',
  ),
  CLI_WAIT_ENDED: entry<{ what: string; state: string; wanted: string }>(
    409,
    (p) => `${p.what} is ${p.state} and can no longer become ${p.wanted}`,
    'See the reason: kubectl chain show proposal/ID.',
  ),
  CLI_KUBECTL_MISSING: entry<Record<never, never>>(
    400,
    () => 'kubectl was not found',
    'Add kubectl to the PATH, or set KUBECTL_CHAIN_KUBECTL to its path.',
  ),
  CLI_KUBECTL: entry<{ command: string; reason: string }>(
    502,
    (p) => `kubectl ${p.command}: ${p.reason}`,
    'kubectl or the API server refused the request. Correct the problem described above.',
  ),
  CLI_HELM_MISSING: entry<Record<never, never>>(
    400,
    () => 'helm could not be started',
    'Add Helm 3.13 or later to the PATH, under the name helm.',
  ),
  CLI_HELM: entry<{ command: string; reason: string; remedy?: string }>(
    502,
    (p) => `helm ${p.command}: ${p.reason}`,
    'Correct the problem that Helm reports, and run the command again.',
  ),
  CLI_HELM_WOULD_FAIL: entry<{ problems: string; remedy?: string }>(
    409,
    (p) => `Helm would fail: ${p.problems}`,
    "Add a suitable flag to Helm's arguments, such as --force-conflicts or --take-ownership, or change the chart.",
  ),
  CLI_HELM_DEPLOYER: entry<{ user: string; release: string }>(
    403,
    (p) => `${p.user} may not write the Secrets of Helm release ${p.release}, so the gate would refuse Helm`,
    'Run Helm as a deployer that the policy lists, or as the applier of the last release. Anybody else needs a proposal that changes a governed object.',
  ),
  CLI_HELM_REVISION: entry<{ secret: string; reason: string }>(
    409,
    (p) => `the Helm revision in Secret ${p.secret} ${p.reason}`,
    'Do not run Helm on this release. Find out who wrote the Secret (kubectl chain audit), then restore or delete it.',
  ),
  CLI_TICKET: entry<{ reason: string }>(
    409,
    (p) => `no ticket is ready: ${p.reason}`,
    'If the chain has no quorum and you have no ticket, start the missing nodes: `kubectl chain status` shows them.',
  ),
  CLI_TRIAL: entry<{ problem: string; remedy: string }>(
    409,
    (p) => p.problem,
    'Correct the problem and run `kubectl chain trial` again.',
  ),
  CLI_INSTALL: entry<{ problem: string; remedy: string }>(
    409,
    (p) => p.problem,
    'Correct the problem and run `kubectl chain install` again.',
  ),
  CLI_HOOK_UNREACHABLE: entry<{ hook: string; target: string; reason: string; remedy: string }>(
    502,
    (p) => `the API server cannot reach webhook ${p.hook} at ${p.target}: ${p.reason}`,
    'Nothing was changed. Check the address and the CA, and open this port for the control plane in the firewall.',
  ),
  CLI_FOUNDING: entry<{ problem: string; remedy: string }>(
    409,
    (p) => p.problem,
    'Correct the problem and run the command again: every step of creating a chain is safe to repeat.',
  ),
  CLI_NODE: entry<{ problem: string; remedy: string }>(
    409,
    (p) => p.problem,
    'See `kubectl chain node list` and `kubectl chain node settings`, correct the problem, and run the command again.',
  ),
  CLI_GOVERN: entry<{ problem: string; remedy: string }>(
    400,
    (p) => p.problem,
    'See the special cases in docs/concepts/governed-namespaces.md.',
  ),
  CLI_RANDOM_VALUE: entry<{ values: string }>(
    400,
    (p) => `these values change every time the chart is rendered, so no approval would match the release: ${p.values}`,
    "Put --apply before --helm: Helm then applies exactly the manifests that were voted on. For a Helm hook, this needs Helm 4. Otherwise, set these values yourself in the chart's values.",
  ),
  CLI_RECREATION: entry<{ object: string; reason: string; harm: string; remedy?: string }>(
    409,
    (p) => `${p.object} cannot be updated (${p.reason}), and deleting it may ${p.harm}`,
    'Keep the field as it is, or give the new object another name. To delete it and create it again anyway, add --recreate TYPE/NAME.',
  ),
  CLI_CLAIM_TEMPLATE: entry<{ object: string; remedy?: string }>(
    409,
    (p) => `${p.object} asks for a larger volume, but Kubernetes neither changes a claim template nor grows its claims`,
    'To grow the claims, and replace the StatefulSet while its Pods keep running, add --recreate statefulset/NAME --cascade orphan.',
  ),
  CLI_PROPOSE_AGAIN: entry<{ proposal: number; reason: string }>(
    409,
    (p) => `cannot propose proposal/${p.proposal} again: ${p.reason}`,
    'If it has ended, propose what you need now, for example: kubectl chain propose change -f FILE.',
  ),
  CLI_OTHER_TERMS: entry<{ proposal: number; terms: string }>(
    409,
    (p) => `proposal/${p.proposal} already contains one of these changes, under other terms: ${p.terms}`,
    'End that proposal, then run the command again. Its proposer can end it with kubectl chain withdraw ID, and its voters with kubectl chain reject ID.',
  ),
  CLI_NOT_APPROVED: entry<{ reason: string; message: string }>(
    409,
    (p) => `not approved: ${p.message}`,
    'If no proposal is waiting for votes yet, run the command without --check to propose the changes.',
  ),
  CLI_OTHER_APPLIER: entry<{ applier: string; user: string }>(
    403,
    (p) => `only user ${p.applier} may apply this, and you are ${p.user}`,
    'Use a kube context that logs in as that user. To propose a change for another user, leave out --apply.',
  ),
  CLI_RECREATION_SPLIT: entry<{ object: string; proposal: number }>(
    409,
    (p) =>
      `proposal/${p.proposal} contains only one of the two steps that recreate ${p.object}; with two proposals, the object would be deleted and could not be created`,
    'End that proposal (kubectl chain withdraw ID, or kubectl chain reject ID), then propose again.',
  ),
  CLI_OBJECT: entry<{ object: string; reason: string; isChanged?: true }>(
    400,
    (p) => `${p.object}: ${p.reason}`,
    'Correct the object and propose it again.',
  ),
  CLI_OBJECT_TOO_LARGE: entry<{ object: string }>(
    400,
    (p) =>
      `${p.object} is too large for a client-side apply, which keeps a copy of it in an annotation of at most 256 KiB`,
    'Add --server-side, both here and when you apply. For Argo CD, also set the sync option ServerSideApply=true.',
  ),
  CLI_CANONICAL: entry<{ object: string; part: string }>(
    502,
    (p) => `the node's answer does not match the change to ${p.object} that you sent: mismatch in ${p.part}`,
    "Nothing was signed. Your organisation's node runs another release, or is dishonest.",
  ),
  CLI_LOGIN_LIST: entry<{ file: string; reason: string }>(
    400,
    (p) => `${p.file}: ${p.reason}`,
    'Nobody was frozen. Check the command that prints the list. It must print one login on each line, as `kubectl chain bindings` shows the users, with or without their prefix.',
  ),
  CLI_MANY_LEAVERS: entry<{ names: string; count: number; max: number }>(
    409,
    (p) => `${p.count} members are missing from the list, which is more than ${p.max}: ${p.names}`,
    'Nobody was frozen. Check whether the list is complete. If they have all left, run the command once with a higher --max-leavers.',
  ),
  CLI_NO_PAGE: entry<{ reason: string }>(
    409,
    (p) => p.reason,
    'Register the page with `kubectl chain propose page URL -f page.descriptor.json`. After a freeze, its key must be a new one.',
  ),
  CLI_PASSKEY_CODE: entry<{ member: string; isWrong: boolean; remedy?: string }>(
    400,
    (p) =>
      p.isWrong
        ? `that is not the code of the passkey that is proposed for ${p.member}, so nothing was signed`
        : `to approve this invitation, you need the code that ${p.member} sees, so nothing was signed`,
    'Ask the newcomer for the code on their screen, and type it or give it with --code. If it does not match, somebody else has used the link: reject the proposal.',
  ),
  CLI_IDLE_BRAKE: entry<{ reasons: readonly string[]; governed: string }>(
    400,
    (p) => `this brake, or a part of it, would stop nothing: ${p.reasons.join('; ')}. This chain governs ${p.governed}`,
    'A brake stops only changes that need votes. Correct the name, or leave that part out, and run the command again. To see what needs votes, run: kubectl chain policies.',
  ),
  CLI_NOTHING: entry<{ what: string }>(400, (p) => `nothing to do: ${p.what}`, 'No action needed.'),
  CLI_OWN_NODE: entry<{ org: string }>(
    503,
    (p) => `the object may only be sent to the node of ${p.org}, but the chain has no API address for that node`,
    'Apply the change as a user of your organisation instead. The gate will refuse it and open a proposal.',
  ),
  CLI_TRUST_EXISTS: entry<{ name: string }>(
    409,
    (p) => `the name ${p.name} is already in use for a different chain`,
    'Choose another name, or remove the chain first: kubectl chain trust remove NAME.',
  ),
} as const;
