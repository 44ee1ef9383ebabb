/** Limits for the parts of a change in a transaction of 60,000 bytes, whose payload is in base64 (4/3). */

/** Changed paths of one change (src/change/README.md); above this, parents replace the paths below them. */
export const PATHS_MAX = 256;
/** All paths together, as JSON: leaves two thirds of the transaction for the rest. */
export const PATHS_BYTES_MAX = 16 * 1024;
/** Paths that need no votes, which a change names beside its commitments. Further ones stay bound. */
export const IGNORED_MAX = 64;
export const IGNORED_BYTES_MAX = 4 * 1024;
/** One path; a longer one is cut to a parent. */
export const PATH_CHARS_MAX = 2_048;
/** Paths in memory while an object is read, so that a million keys do not become a million strings. */
export const PATHS_WALKED_MAX = 4_096;
/** Policies read groups: without some of them a change could escape a policy, so a request with more is refused. */
export const GROUPS_MAX = 256;
export const GROUPS_BYTES_MAX = 12 * 1024;
export const USER_CHARS_MAX = 512;
/** group, version, resource, subresource, namespace: RFC 1123 subdomains. */
export const NAME_CHARS_MAX = 253;
/** A proxy's name adds scheme and port; RBAC names may be longer than others. */
export const OBJECT_NAME_CHARS_MAX = 512;
export const UID_CHARS_MAX = 128;
export const RESOURCE_VERSION_CHARS_MAX = 64;
/** Canonical DeleteOptions. */
export const OPTIONS_CHARS_MAX = 4_096;
/** A body contains both objects of an admission request once, and redaction can make values longer. */
export const BODY_BYTES_MAX = 48 * 1024 * 1024;
/** The parser's limit for admission requests, plus some levels, because a body contains the admission request's objects. */
export const BODY_DEPTH_MAX = 300;
/** ownerReferences of a recorded write: one controller, and the few others that there may be. */
export const OWNERS_MAX = 8;

/** In the attribute `containers`. */
export const CONTAINERS_MAX = 8;

/** Policies whose condition is attested as false for one change. Further ones count as met, and so ask for their votes. */
export const UNMET_MAX = 64;
