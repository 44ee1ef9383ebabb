import type { Permission, Subject } from '../cluster/rbac.ts';

/** The most dangerous first. The keys are in the JSON for scripts. */
export const WAYS = {
  gate: { title: 'remove the gate', remedy: 'revoke the permission; observers report its use' },
  escalation: { title: 'take any role', remedy: 'revoke bind and escalate' },
  'chain-node': { title: "take over the chain's node", remedy: 'revoke the permission, or run the node on a host' },
  'policy-hole': { title: 'write what no policy governs', remedy: 'propose govern' },
  exemption: { title: 'use an exemption', remedy: 'narrow the exemption, or propose exemption --remove' },
  'installed-gate': {
    title: 'get past a gate that differs from the approved one',
    remedy: 'run kubectl chain install',
  },
  'helm-release': {
    title: "influence Helm's next command through a release Secret",
    remedy: 'name fewer deployers with propose govern',
  },
  mutator: { title: 'add a mutator', remedy: 'revoke the permission; observers report its use' },
  'mutator-backend': { title: "take over a mutator's server", remedy: 'propose govern --cover backends' },
  'privileged-pod': { title: 'run a privileged Pod', remedy: 'enforce Pod Security in that namespace, or govern it' },
  kubelet: { title: 'enter Pods through the kubelet', remedy: 'grant nodes/metrics instead of nodes/proxy' },
  impersonation: { title: 'impersonate somebody who can', remedy: 'revoke impersonate' },
  token: {
    title: 'get the token of somebody who can',
    remedy: "revoke the permission, or govern the account's namespace",
  },
  certificate: { title: 'issue a client certificate', remedy: 'limit the verb approve to other signers' },
  page: {
    title: 'turn the touches of passkeys into approvals',
    remedy: 'revoke the permission, run the page on a host, or allow fewer passkeys',
  },
  'break-glass': { title: 'use break-glass, and get votes later', remedy: 'remove the role emergency' },
  repair: { title: 'repair while the chain is down', remedy: 'propose cluster --revoke-repair' },
  access: { title: 'use temporary access', remedy: 'withdraw the proposal that gave the access' },
  volumes: { title: 'rebind or delete volumes', remedy: 'propose govern --cover volumes' },
  nodes: { title: 'stop Pods by tainting or deleting Nodes', remedy: 'revoke the permission' },
  status: { title: 'report a false status', remedy: 'revoke the permission, unless this controller needs it' },
  'forged-request': {
    title: 'forge records, and use up approvals',
    remedy: 'revoke the permission, then run kubectl chain install --new-secret',
  },
} as const;

export type WayName = keyof typeof WAYS;

/** What a way needs of its subject: the `name` alone, a `uid` too, or its own `credential`, because impersonation does not nest. */
export type Proof = 'name' | 'uid' | 'credential';

export interface Way {
  readonly subject: Subject;
  readonly way: WayName;
  /** Default: the title. */
  readonly how?: string;
  /** Default: that of the way. */
  readonly remedy?: string;
  /** Default: `name`. Null: nobody can take it in the subject's place. */
  readonly needs?: Proof | null;
  /** Set if the way needs no write, but only this read. */
  readonly reads?: Permission | undefined;
}

export const open = (way: Omit<Way, 'subject'>, subjects: readonly Subject[]): readonly Way[] =>
  subjects.map((subject) => ({ ...way, subject }));
