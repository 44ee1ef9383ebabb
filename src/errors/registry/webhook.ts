import { entry } from '../define.ts';

export const webhookErrors = {
  WEBHOOK_OPTIONS: entry<{ problem: string }>(
    500,
    (p) => `the admission webhook cannot start: ${p.problem}`,
    'Correct the webhook section of the node configuration.',
  ),
  WEBHOOK_CALLER: entry<{ reason: string }>(
    403,
    (p) => `the caller is not an authorised API server: ${p.reason}`,
    'Configure the client certificate of the API server in AdmissionConfiguration, or use the secret path.',
  ),
  WEBHOOK_NOT_FOUND: entry<Record<never, never>>(
    404,
    () => 'unknown path',
    'Use the admission path of the webhook configuration, /livez or /readyz.',
  ),
  WEBHOOK_CONTENT_TYPE: entry<Record<never, never>>(
    415,
    () => 'an AdmissionReview must have the content type application/json',
    'Send the header content-type: application/json.',
  ),
  WEBHOOK_CONTENT_ENCODING: entry<Record<never, never>>(
    415,
    () => 'an AdmissionReview must not be compressed',
    'Remove the header content-encoding. An API server never sends it.',
  ),
  WEBHOOK_BODY_BROKEN: entry<Record<never, never>>(
    400,
    () => 'the request body is incomplete',
    'Send as many bytes as content-length states.',
  ),
  WEBHOOK_HTTP: entry<Record<never, never>>(
    400,
    () => 'invalid HTTP request, or the request timed out',
    'Send the request as the API server does: HTTP/1.1 over TLS 1.3.',
  ),
  WEBHOOK_BODY_TOO_LARGE: entry<{ bytesMax: number }>(
    413,
    (p) => `the AdmissionReview is larger than ${p.bytesMax} bytes`,
    'Kubernetes stores no object of this size. Find out who called the webhook.',
  ),
  WEBHOOK_BODY_SLOW: entry<{ timeoutMs: number }>(
    408,
    (p) => `the AdmissionReview did not arrive within ${p.timeoutMs} ms`,
    'Check the network between the API server and the node.',
  ),
  WEBHOOK_BODIES_FULL: entry<{ bytesMax: number }>(
    429,
    (p) => `the admission requests in flight have used up the ${p.bytesMax} bytes of memory reserved for them`,
    'Wait a second and try again; the API server retries automatically.',
  ),
  WEBHOOK_BUSY: entry<{ max: number }>(
    429,
    (p) => `the limit of ${p.max} admission requests in flight is reached`,
    'Wait a second and try again; most clients retry automatically.',
  ),
  WEBHOOK_USER_BUSY: entry<{ max: number }>(
    429,
    (p) => `the limit of ${p.max} changes in progress for this user is reached`,
    'Wait a second and try again; most clients retry automatically.',
  ),
  WEBHOOK_LAST_APPLIED_MALFORMED: entry<Record<never, never>>(
    403,
    () => "kubectl's last-applied-configuration must be a JSON object, or the next kubectl apply fails",
    'Set it with kubectl apply set-last-applied -f FILE, or remove it.',
  ),
  WEBHOOK_LAST_APPLIED_ALONE: entry<Record<never, never>>(
    403,
    () => "this request changes only kubectl's last-applied-configuration annotation, and only a deployer may do that",
    'The rest of the object already matches your request, so there is nothing to apply. To update the annotation too, ask a deployer to run your command. To list them: kubectl chain who-can NAMESPACE.',
  ),
  WEBHOOK_LAST_APPLIED_FALSE: entry<{ field: string }>(
    403,
    (p) =>
      `this request leaves ${p.field} in the object, but not in kubectl's last-applied-configuration annotation, so a later kubectl apply could not remove it`,
    'Apply the proposed file with kubectl apply, or run kubectl chain apply ID. Only a deployer may take a field out of the annotation and leave it in the object.',
  ),
  WEBHOOK_LAST_APPLIED_IN_USE: entry<{ proposal: number }>(
    403,
    (p) =>
      `this request changes only kubectl's last-applied-configuration annotation, which proposal/${p.proposal} relies on`,
    'The rest of the object already matches your request. Try again once that proposal has been applied or has ended.',
  ),
  WEBHOOK_REVIEW_COSTLY: entry<{ timeoutMs: number }>(
    503,
    (p) => `timed out after ${p.timeoutMs} ms reading the AdmissionReview; nothing was recorded`,
    'Try again. If the object has a hundred thousand values or more, make it smaller.',
  ),
  WEBHOOK_NO_CLUSTER_KEY: entry<Record<never, never>>(
    503,
    () => 'this node cannot decide: it does not have the cluster key yet',
    'Wait until the node has received the key from another node of the cluster; see kubectl chain status.',
  ),
  WEBHOOK_HOOK_DOWN: entry<Record<never, never>>(
    503,
    () => 'one of the other webhooks has no connected node, and a decision needs every webhook',
    'Start the missing nodes; `kubectl chain status` lists them.',
  ),
  WEBHOOK_LEFT_HOOK: entry<Record<never, never>>(
    429,
    () => 'a vote has removed this node from its webhook',
    'The API server retries automatically. If the address of the webhook leads only to this node, run `kubectl chain install` with the address of another node.',
  ),
  WEBHOOK_DEADLINE: entry<{ timeoutMs: number }>(
    503,
    (p) => `no decision within ${p.timeoutMs} ms`,
    'Check kubectl chain audit before you try again: the change may have been recorded.',
  ),
  WEBHOOK_NOT_CONFIRMED: entry<Record<never, never>>(
    503,
    () => 'the node cannot confirm that this request was allowed, so it is refused',
    'Try again. If this keeps happening, ask a member to run kubectl chain check.',
  ),
  WEBHOOK_DECIDED_ELSEWHERE: entry<Record<never, never>>(
    429,
    () => 'this request may have been decided by another node, which this node cannot reach',
    'The API server retries automatically. `kubectl chain status` lists the nodes that are not connected.',
  ),
  WEBHOOK_NOT_RECORDED: entry<{ reason: string }>(
    503,
    (p) => `cannot record a control plane write: ${p.reason}`,
    'Check the disk of the node. The API server admits the write, or refuses it if the gate has the profile strict; `kubectl chain status` shows the gap in the records.',
  ),
  WEBHOOK_NOT_OF_CONTROLLER: entry<{ user: string }>(
    403,
    (p) =>
      `the controller ${p.user} would not make this change in the current state of the cluster, so somebody else may be using its identity`,
    'Make the change as your own user, with the votes that it needs. If the controller really did make it, just as the owner object was being deleted, it will retry automatically.',
  ),
  WEBHOOK_CANARY: entry<{ hook: string }>(
    403,
    (p) => `canary answered by the hook ${p.hook}: the gate is in place`,
    'No action needed: this webhook always refuses this dry run.',
  ),
  WEBHOOK_INTERNAL: entry<Record<never, never>>(
    500,
    () => 'the admission webhook failed, so the change is refused',
    'Check the log of the node that serves this webhook.',
  ),
} as const;
