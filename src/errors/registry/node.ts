import { entry } from '../define.ts';

interface FilePlace {
  file: string;
  line: number;
  column: number;
}

export const nodeErrors = {
  CONFIG_UNREADABLE: entry<{ file: string; reason: string }>(
    500,
    (p) => `cannot read the configuration ${p.file}: ${p.reason}`,
    'Set --config to a readable file.',
  ),
  CONFIG_INVALID: entry<FilePlace & { field: string; problem: string }>(
    500,
    (p) => `${p.file}:${p.line}:${p.column}: ${p.field === '' ? '' : `${p.field}: `}${p.problem}`,
    'Correct the configuration at this line and column. Unknown fields are errors.',
  ),
  NODE_FILE_UNREADABLE: entry<{ what: string; file: string; reason: string }>(
    500,
    (p) => `cannot read the ${p.what} ${p.file}: ${p.reason}`,
    'Check the path and its permissions.',
  ),
  NODE_FILE_EXISTS: entry<{ file: string }>(
    409,
    (p) => `${p.file} already exists`,
    'Nothing was overwritten. Choose another directory, or move the old files first.',
  ),
  NODE_KEY_MISMATCH: entry<{ purpose: string; expected: string; actual: string }>(
    500,
    (p) => `the ${p.purpose} key on disk is ${p.actual}, but the chain has ${p.expected} for this organisation`,
    'Use the keys that `chain-node keygen` wrote together with the descriptor in the genesis, or the keys from the last rotation. An organisation has only one node, so if a second one is running, stop it.',
  ),
  NODE_KEY_UNUSABLE: entry<{ purpose: string; file: string; reason: string }>(
    500,
    (p) => `cannot use the ${p.purpose} key ${p.file}: ${p.reason}`,
    'Configure the key file that `chain-node keygen` wrote. If it is encrypted, set `keys.passphraseFile` to the file with its passphrase.',
  ),
  NODE_VOTE_KEY_ABSENT: entry<{ file: string; neededBy: string }>(
    500,
    (p) => `${p.neededBy} needs the private vote key, but ${p.file} contains only the public one`,
    'Set `keys.vote` to the private key. Only a node that has `engine.signer` and no `store` can run without it.',
  ),
  NODE_TLS_PAIR: entry<{ purpose: string; key: string; certificate: string; reason: string }>(
    500,
    (p) => `the ${p.purpose} key ${p.key} does not match the certificate ${p.certificate}: ${p.reason}`,
    'Configure the key and the certificate that `chain-node keygen` wrote together.',
  ),
  NODE_COMETBFT_PROGRAM: entry<{ program: string; reason: string; oldest: string }>(
    500,
    (p) => `cannot use ${p.program} as CometBFT ${p.oldest} or a later 0.38: ${p.reason}`,
    'Use the image with CometBFT, or build it with `go install github.com/cometbft/cometbft/cmd/cometbft@v0.38.27`, and set `engine.program`.',
  ),
  NODE_COMETBFT_RUN_DIR: entry<{ dir: string; reason: string }>(
    500,
    (p) => `cannot keep the sockets of CometBFT in ${p.dir}: ${p.reason}`,
    'Set `engine.runDir` to a writable directory with a short path, preferably in memory.',
  ),
  NODE_AUTHORITY_UNUSED: entry<{ file: string }>(
    409,
    (p) => `the node does not use the new CA ${p.file} yet`,
    'Run `chain-node certificates switch-authority` first, once all clients trust the new CA.',
  ),
  NODE_RECEIVER_UNUSABLE: entry<{ file: string; problem: string }>(
    500,
    (p) => `cannot use ${p.file} of \`notify\`: ${p.problem}`,
    'Correct the file. `urlFile` must contain one URL, and `caFile` must contain PEM certificates.',
  ),
  NODE_CLOCK_AHEAD: entry<{ own: string; apiServer: string | null }>(
    500,
    (p) =>
      `this node's clock says ${p.own}, ${p.apiServer === null ? "and has not been corrected since it was found to be ahead of the API server's" : `but the API server's says ${p.apiServer}`}`,
    'Time in the log can never go backwards, so the node waits rather than record a time in the future. Correct whichever clock is wrong, or move the pod to another machine: see docs/reference/recovery.md#wrong-clocks.',
  ),
  NODE_NOT_A_VALIDATOR: entry<{ org: string }>(
    500,
    (p) => `organisation ${p.org} has no validator on this chain`,
    'Check `org` in the configuration and the genesis file.',
  ),
  NODE_REPLICA_DATA: entry<{ replica: number; dataDir: string; reason: string }>(
    500,
    (p) => `replica ${p.replica} cannot start from ${p.dataDir}: ${p.reason}`,
    'Give it a copy of the data of a running replica: `kubectl chain node rebuild POD` for a pod, or `chain-node backup` and `chain-node restore` on a host.',
  ),
  FSCK_USAGE: entry<Record<never, never>>(
    400,
    () => 'no data directory was given',
    'Use --config FILE, or --data-dir FOLDER with --genesis FILE.',
  ),
  FAILOVER_NO_CA: entry<{ file: string }>(
    400,
    (p) => `${p.file} contains no CA certificate`,
    'Set --webhook-ca to the descriptors of the nodes, or to their tls/webhook-ca.crt.',
  ),
  NODE_NO_HOOK: entry<{ org: string; cluster: string }>(
    500,
    (p) => `${p.org} does not serve a webhook of cluster ${p.cluster}`,
    'Remove `webhook` from the configuration, or add the organisation to a webhook: kubectl chain propose cluster.',
  ),
  NODE_PORT_IN_USE: entry<{ address: string; purpose: string }>(
    500,
    (p) => `${p.purpose} cannot listen on ${p.address}: the port is in use`,
    'Stop the other process, or configure another port.',
  ),
  DESCRIPTOR_INVALID: entry<{ file: string; reason: string }>(
    400,
    (p) => `descriptor ${p.file}: ${p.reason}`,
    'Check the name of the organisation. If somebody changed the file, ask the organisation for the descriptor that its keygen command wrote.',
  ),
  MEMPOOL_FULL: entry<{ org: string; transactions: number }>(
    429,
    (p) =>
      `too many transactions are waiting for a block: ${p.transactions} ${p.org === '' ? 'on this node' : `from this user or their organisation ${p.org}`}`,
    'Try again in a second, and send changes more slowly.',
  ),
  NODE_NOT_READY: entry<{ reason: string }>(
    503,
    (p) => `the node is not ready: ${p.reason}`,
    'Wait until /readyz returns 200, or ask another node.',
  ),
  NO_QUORUM: entry<{ connected: number; needed: number }>(
    503,
    (p) => `no quorum: ${p.connected} of ${p.needed} required validators are connected`,
    'Start the missing nodes; `kubectl chain status` shows them.',
  ),
  ADMISSION_UID_REUSED: entry<Record<never, never>>(
    503,
    () => 'another admission request with the same uid was decided just before',
    'An API server never uses a uid twice. Find out who called the webhook.',
  ),
  ADMISSION_REFUSED_OFTEN: entry<Record<never, never>>(
    429,
    () => 'too many changes by this user were refused in a short time',
    'Wait a second and try again. To propose many changes at once, run: kubectl chain propose change -f DIR -R.',
  ),
  ADMISSION_QUEUE_LONG: entry<Record<never, never>>(
    429,
    () => 'too many changes by this user are pending; another one would time out',
    'Nothing was submitted. Wait a few seconds and try again, with fewer requests at a time.',
  ),
  OUTCOME_UNKNOWN: entry<{ tx: string }>(
    503,
    (p) => `timed out waiting for the decision on transaction ${p.tx}; the chain may still record it`,
    'Check `kubectl chain audit` for the transaction before you try again.',
  ),
  OUTCOME_TOO_LATE: entry<Record<never, never>>(
    503,
    () => 'the change was not admitted: it timed out before it reached the log',
    'Try again. If this happens often, check the block times in `kubectl chain status`.',
  ),
  BODY_UNKNOWN: entry<{ hash: string }>(
    404,
    (p) => `this node does not have the content with hash ${p.hash}`,
    'Ask the node of another organisation.',
  ),
  BODY_ERASED: entry<{ hash: string }>(
    410,
    (p) => `a vote has erased the content with hash ${p.hash}`,
    'The content is gone from all nodes. The record, its digest and its approvals remain.',
  ),
  BODY_FORBIDDEN: entry<{ hash: string; org: string }>(
    403,
    (p) => `${p.org} may not read the content with hash ${p.hash}`,
    'Only auditors, the author of a change, and those who vote on such changes may read its values.',
  ),
  CLUSTER_KEY_MISSING: entry<{ cluster: string }>(
    503,
    (p) => `this node does not have the key of cluster ${p.cluster} yet`,
    'The node gets the key from another node of the cluster. Check that one is connected.',
  ),
  NODE_BLOCK_BODY: entry<{ height: number }>(
    400,
    (p) => `the body of block ${p.height} does not match its header`,
    'The sending peer is faulty; the node asks another one.',
  ),
  REPAIR_NOT_DAMAGE: entry<{ said: string }>(
    500,
    (p) => `cannot read the node database, but it is not corrupt: ${p.said}`,
    'Nothing was changed. Correct the problem described above, then run the repair again.',
  ),
  REPAIR_NO_SOURCE: entry<{ height: number; had: number }>(
    503,
    (p) => `block ${p.height} of ${p.had} is corrupt, and no reachable peer has a copy`,
    'Nothing was changed. Run the repair again when other validators are reachable at their peer addresses.',
  ),
  SNAPSHOT_BUCKET: entry<{ bucket: number; reason: string }>(
    400,
    (p) => `a peer sent an invalid state bucket ${p.bucket}: ${p.reason}`,
    'The peer is faulty; the node asks another one.',
  ),
  HISTORY_NOT_HERE: entry<{ from: number; to: number }>(
    503,
    (p) => `this node started from a snapshot and does not have the heights ${p.from} to ${p.to} yet`,
    'Ask another node, or try again later: the node is fetching its history, and its status shows the progress.',
  ),
  ETCD_INVALID: entry<{ height: number; reason: string }>(
    400,
    (p) =>
      `a batch of Kubernetes writes, a block or a snapshot of the store is invalid at height ${p.height}: ${p.reason}`,
    'The node ignores the invalid data. If this repeats, check the clock and the version of the node that sent it.',
  ),
  ETCD_VALUE_MISSING: entry<{ revision: number }>(
    500,
    (p) => `the database of the store is missing a value of revision ${p.revision}`,
    'Stop the node and remove the directory `store` in its data directory: it then fetches the store from its peers.',
  ),
  SYNC_RANGE_INVALID: entry<{ height: number; reason: string }>(
    400,
    (p) => `a peer sent an invalid range of blocks, at block ${p.height}: ${p.reason}`,
    'The peer is faulty; the node asks another one.',
  ),
} as const;
