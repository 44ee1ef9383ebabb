/** The custom resources in which observers show proposals and findings to the tools of Kubernetes. */
export const MIRROR_GROUP = 'kubectl-chain.dev';
export const MIRROR_VERSION = 'v1alpha1';
export const MIRROR_RESOURCES = ['proposals', 'findings'] as const;
export const MIRROR_PATH = `/apis/${MIRROR_GROUP}/${MIRROR_VERSION}`;

export type MirrorResource = (typeof MIRROR_RESOURCES)[number];

export const MIRROR_KINDS = { proposals: 'Proposal', findings: 'Finding' } as const;

/** The fields of each `status`. The definitions list them, and the API server drops all others. */
export interface MirrorFields {
  proposals: 'state' | 'execution' | 'author' | 'change' | 'policy' | 'approvals' | 'votes' | 'opened' | 'deadline';
  findings: 'state' | 'type' | 'subject' | 'objects' | 'observers' | 'opened' | 'closed';
}

/** An annotation, not a field: the definition of an earlier release would drop a new field, and observers would write it for ever. */
export const MIRROR_PROGRESS = `${MIRROR_GROUP}/progress`;

/** In UTF-16 units, so never more characters. */
export const MIRROR_TEXT_MAX = 256;
