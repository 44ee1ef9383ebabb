/** Limits of the frozen formats. Lengths of strings are in UTF-16 code units; the byte limits bound what these become. */

/** A log entry's length is a u16 in tlog-tiles entry bundles (c2sp.org/tlog-tiles). */
export const LEAF_BYTES_MAX = 65_535;
/** Leaves room in the leaf for index, result and predecessors. */
export const TX_BYTES_MAX = 60_000;
/** The longest, of a FIDO key on P-256 with the longest application, has 420 bytes. */
export const SSHSIG_BYTES_MAX = 420;
/** That of a passkey has the host name three times, and whatever the browser adds to its client data. */
export const PASSKEY_SIGNATURE_BYTES_MAX = 1_200;
/** On CometBFT. A handover, with two notes of 43 lines, then takes half of a transaction. */
export const VALIDATORS_MAX = 64;
/**
 * On the embedded engine: so in a genesis, on a chain with the store, and before version 7 of the rules. A checkpoint holds q lines, and C2SP readers
 * need not accept more than 16: q(23) = 16.
 */
export const EMBEDDED_VALIDATORS_MAX = 23;
/** Canonical header: 13 short fields; the real size is below 1,100 bytes. */
export const HEADER_BYTES_MAX = 4_096;
/** Hard caps of the block wire; the governed limits are within them. */
export const BLOCK_BYTES_CAP = 8 * 1024 * 1024;
export const BLOCK_TXS_CAP = 10_000;
/** A genesis with 23 organisations of 500 members and 10,000 user mappings stays below this. */
export const GENESIS_BYTES_MAX = 8 * 1024 * 1024;

/** RFC 1123 label: organisations, validators, clusters, policies' and webhooks' names. */
export const LABEL_MAX = 63;
/** RFC 1123 subdomain: group, resource, namespace, a member's name. */
export const NAME_MAX = 253;
/** An object's name is at most 253 in most kinds, but a proxy's adds scheme and port, and RBAC names may be longer. */
export const OBJECT_NAME_MAX = 512;
/** `system:serviceaccount:<63>:<253>` and e-mail-like names fit well. */
export const USER_MAX = 512;
/** A token of a directory service names up to 200 groups, to which the API server adds its own. */
export const GROUPS_MAX = 256;
/** A uid is 36 characters; other authenticators and aggregated API servers may use longer ones. */
export const UID_MAX = 128;
export const RESOURCE_VERSION_MAX = 64;
/** Changed paths, and one of them; above 256, parents replace the paths below them (src/change/README.md). */
export const PATHS_MAX = 256;
export const PATH_MAX = 4_096;
/** Canonical DeleteOptions. */
export const OPTIONS_MAX = 4_096;
/** A reason is read by people in a terminal. */
export const REASON_MAX = 2_000;
export const COMMENT_MAX = 2_000;
export const SOURCE_URL_MAX = 500;
export const NONCE_MAX = 64;
/** Observations of one transaction, changes and bodies of one proposal. */
export const RESULTS_MAX = 500;
export const CHANGES_MAX = 500;
/** Clusters of one release. With 500 changes in total, it fits into a transaction. */
export const RELEASE_CLUSTERS_MAX = 16;
/** Proposals of the newest releases that the state lists. */
export const RELEASED_MAX = 100;
/** Tasks whose results the state keeps. */
export const TASKS_MAX = 100;
/** Changes of a proposal that it takes over from others. Their names must fit into the transaction. */
export const OUTDATED_MAX = 100;
/** Reviews in one transaction of their own. */
export const REVIEW_PAGE_MAX = 125;
/** Maximum number of entries of one spooled record; the node's spool usually sends fewer. */
export const SPOOL_ENTRIES_MAX = 64;
export const OWNERS_MAX = 8;
/** `UPDATE <resource>.<group>/<subresource> <namespace>/<name>`, each of full length. */
export const TITLE_MAX = 1_600;
/** 500 changes with 16 KiB of paths each, and what one answer between nodes may hold. */
export const DETAILS_BYTES_MAX = 15 * 1024 * 1024;
/** A webhook, or a Kubernetes user whose name somebody else used. */
export const FINDING_SUBJECT_MAX = 512;
export const FINDING_DETAIL_MAX = 1_000;
/** Objects that one finding lists; the others are only counted. Their names must fit into one transaction. */
export const FINDING_OBJECTS_MAX = 50;
/** Characters of the free paths in the content of a found object: each observer can add one content to the state. */
export const FOUND_IGNORED_CHARS_MAX = 1_000;
/** Served versions of one resource. */
export const FORMS_MAX = 8;
/** Open findings that only one organisation has signed: the maximum that a dishonest observer can add to the state. */
export const FINDINGS_UNCONFIRMED_MAX = 32;
/** Open findings of one cluster. */
export const FINDINGS_OPEN_MAX = 1_000;
/** Open findings of one kind and subject, so that a recurring bypass leaves room for all others. */
export const FINDING_EPISODES_OPEN_MAX = 16;
/** The committee's brakes that are coming or running. */
export const PLANNED_BRAKES_MAX = 20;
/** One for each day of a leap year, and one that began the day before. */
export const BRAKE_PERIODS_MAX = 367;
/** What a brake or an emergency covers. */
export const SCOPE_ENTRIES_MAX = 16;
export const SCOPE_LIST_MAX = 16;
export const EMERGENCY_REASON_MAX = 500;
export const EMERGENCY_MS_MAX = 3_600_000;
/** One shift. A longer incident needs another vote. */
export const ACCESS_MS_MAX = 8 * 3_600_000;
/** Tickets of one proposal, and the changes of a break-glass before app version 10. */
export const BREAK_GLASS_USES_MAX = 20;
/** A break-glass with all its extensions: as much as colleagues can review in one vote. */
export const INCIDENT_USES_MAX = 50;
export const INCIDENT_MS_MAX = 4 * 3_600_000;
/** Reviews of one change that are one use. `kubectl drain` asks every five seconds. */
export const REVIEWS_PER_USE_MAX = 16;
/** Configuration changes that execute atomically. */
export const CONFIG_CHANGES_MAX = 512;
/** The JSON of the changes in one proposal. An envelope holds its payload in base64, beside the reason and the signature. */
export const CHANGES_BYTES_MAX = (TX_BYTES_MAX * 3) / 4 - 2_000;
export const CONFIG_CHANGES_BEFORE_12_MAX = 64;
/** Long enough for a weekend, or to find new people. After that, the committee votes again. */
export const STEP_IN_MS_MAX = 7 * 86_400_000;
/** Id of a due transition: a kind and a key. */
export const DUE_ID_MAX = 512;
/** Standard base64 of consensus sign-bytes, which are below 200 bytes. */
export const EVIDENCE_BYTES_TEXT_MAX = 1_024;
export const MEMBERS_MAX = 500;
/** All teams are one state value. */
export const TEAMS_MAX = 64;
export const TEAM_MEMBERS_MAX = 128;
export const CLUSTERS_MAX = 100;
export const BINDINGS_MAX = 10_000;
/** w, the number of webhooks that must all allow. */
export const HOOKS_MAX = 8;
/** Writes of a cluster's operators: a network driver, a storage driver and a cloud controller have about twenty. They fit into one proposal. */
export const OPERATORS_MAX = 64;
/** Resources, names or namespaces of one of these entries. */
export const OPERATOR_LIST_MAX = 32;
export const OPERATOR_REASON_MAX = 200;
/** An authority that replaces another one, the bundle of both, and one more; PEM of a few certificates in base64. */
export const ANNOUNCED_MAX = 4;
export const CA_BUNDLE_MAX = 12_288;
/** A node's descriptor with its members and two authorities, as an envelope line: it must fit into a proposal. */
export const DESCRIPTOR_MAX = 48_000;
/** A checkpoint with the 43 lines of a quorum, each of at most 270 characters. */
export const NOTE_MAX = 12_288;
/** host:port with a DNS name of 253. */
export const ADDRESS_MAX = 261;
export const URL_MAX = 512;

/** State values: far above the digests of 500 changes (34 KB) and the ballots of all organisations. */
export const STATE_VALUE_BYTES_MAX = 4 * 1024 * 1024;
export const STATE_KEY_BYTES_MAX = 512;
/** With the digests of 500 changes, they fit into one transaction. */
export const FOLLOW_UPS_MAX = 48;
/** The longest that a change of exemptions can ask to wait after its approval. A window ends within 30 days. */
export const EXEMPTION_DELAY_MAX_MS = 31 * 86_400_000;
