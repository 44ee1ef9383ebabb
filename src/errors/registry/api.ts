import { entry } from '../define.ts';

export const apiErrors = {
  API_BAD_PARAMETER: entry<{ name: string; problem: string }>(
    400,
    (p) => `parameter ${p.name}: ${p.problem}`,
    'Correct this parameter and retry.',
  ),
  API_NOT_FOUND: entry<{ what: string }>(
    404,
    (p) => `${p.what} was not found on this node`,
    'Check the path. If the node is still syncing, it does not have the newest blocks yet.',
  ),
  API_TOO_LARGE: entry<{ bytesMax: number }>(
    413,
    (p) => `the request is larger than ${p.bytesMax} bytes`,
    'Send a smaller request.',
  ),
  API_OVERLOADED: entry<{ requests: number }>(
    429,
    (p) => `the node is busy with ${p.requests} requests`,
    'Try again in a second, or ask another node.',
  ),
  API_TOO_FAST: entry<{ costPerSecond: number }>(
    429,
    (p) => `rate limit exceeded: this address may use ${p.costPerSecond} units of work per second`,
    'Wait a second, request fewer items at once, or ask another node.',
  ),
  API_EMPTY_CHAIN: entry<Record<never, never>>(
    404,
    () => 'the chain has no block yet',
    'Wait for the first transaction: it creates the first block.',
  ),
  API_CREDENTIAL: entry<{ reason: string }>(
    401,
    (p) => `the node shows its log only to a key of the chain, but ${p.reason}`,
    'Name your key with KUBECTL_CHAIN_KEY, or as defaultKey in config.yaml. If you have no registered key, run `kubectl chain keys generate NAME --org ORG` (an auditor adds `--role auditor`), and ask a member to run `kubectl chain propose member -f DESCRIPTOR`.',
  ),
  API_UNAUTHORIZED: entry<{ reason: string }>(
    403,
    (p) => `the node refused the signed request: ${p.reason}`,
    'Sign the request for this chain with the key of a registered member, and check your clock.',
  ),
  API_INTERNAL: entry<{ id: string }>(
    500,
    (p) => `the node failed to answer (request ${p.id})`,
    'Look for the request in the log of the node, or ask another node.',
  ),
} as const;
