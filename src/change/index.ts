/** The public interface: turns an admission request into a canonical, redacted change with digests; verifies and shows a body. */
export {
  attest,
  attestRequest,
  redactedObject,
  redactedPair,
  withHiddenPasswords,
  type AttestContext,
  type AttestedChange,
} from './attest.ts';
export { afterRolloutUndo, makesRevision, rolloutUndoFields } from './canonical/rollout-undo.ts';
export { isChangeBody, openBody, statesBase, verifyBody, type Attested, type VerifiedBody } from './body.ts';
export { checkCondition } from './cel/evaluator.ts';
export { CLUSTER_KEY_BYTES, clusterKeyId, deriveClusterKeys, type ClusterKeys } from './cluster-key.ts';
export type { WholeChange } from './canonical/canonical-change.ts';
export { generatedPlaces } from './canonical/generated-namespace.ts';
export { hasStatusSubresource, losesEmptyLists } from './canonical/built-in-resources.ts';
export { LAST_APPLIED, LAST_APPLIED_PATH, normalise, withoutLastApplied } from './canonical/normalise.ts';
export { comparable, comparableSides, withoutNullTimestamps } from './compare/comparable.ts';
export {
  requestedReplicas,
  type PartialWrites,
  withoutDeletionMarks,
  withoutPartialWrites,
} from './compare/partial-writes.ts';
export { excludedWrites, isExcludedWrite } from './exclusions/excluded-writes.ts';
export { isGuardPolicy } from './gate/guard-policy.ts';
export { isTerminating, versionOf } from './metadata.ts';
export { mayScale, type Scaling } from './workloads/autoscalers.ts';
export { keepsWorkload } from './workloads/keeps-workload.ts';
export { CustomResource, DEFINITION_LAG_MS, DEFINITIONS } from './compare/custom-resource.ts';
export { defaulted, pruned } from './compare/structural-schema.ts';
export { BOOTSTRAP_WRITES } from './exclusions/bootstrap-writes.ts';
export { CONTROLLER_ACCOUNTS, mayRequestToken } from './exclusions/controller-accounts.ts';
export { difference, type Change, type ElementKey, type Segment } from './diff/difference.ts';
export { classOf, excludedBy, mayCover, preconditionOf } from './exclusions/exclusion-match.ts';
export { explainingExclusions } from './exclusions/explaining-exclusions.ts';
export { usersOf, type ChangeClass, type Exclusion } from './exclusions/exclusion.ts';
export {
  BUILT_IN_USERS,
  EXCLUSIONS,
  exclusionsFor,
  votedExclusions,
  type ExclusionSettings,
} from './exclusions/exclusion-list.ts';
export {
  referencesOf,
  type OwnerReference,
  type ControllerPrecondition,
} from './exclusions/controller-precondition.ts';
export { findingBeganMs, GATE_SUBJECT, isOpenFinding, isRepairable } from './finding-state.ts';
export { unlimitedExclusions } from './exclusions/operator-writes.ts';
export {
  builtInOperator,
  clusterOperators,
  isAsVoted,
  isInstallable,
  OPERATORS_NOT_INSTALLED,
  revokedOperators,
  withoutOperators,
  type ClusterOperators,
} from './gate/operator-exemptions.ts';
export { customOwnerOf, ownersOf } from './owners.ts';
export { mayBeDebugCopy, repeatsDifferently } from './canonical/commands.ts';
export { ARGO_HOOK_FINALIZER, deletePolicyOf, isToolHook, recreationHint } from './canonical/recreated-objects.ts';
export { commandMark, hidesPasswords, isRedacted, marksIn, TOKEN_ACCOUNT, withBlankMarks } from './canonical/redact.ts';
export { pathsOfChanges, pointerOf } from './diff/paths.ts';
export { approvedCaBundles, approvedContent, isObserved, observedUid, type ObjectPair } from './observed-content.ts';
export { isKubeletMetrics, KUBELET_METRICS } from './exclusions/kubelet-metrics.ts';
export { commandWordsOf, containersOfPod } from './workloads/passwords.ts';
export { isAttach, isPod, withDrawnNames } from './workloads/throwaway-pods.ts';
export { hasStatedTraits } from './traits.ts';
export { isEviction } from '../governance/effects.ts';
export { isObservedOnly, reachOf } from './reach.ts';
export { hidesSomething, replayRequest, withChanges } from './diff/replay.ts';
export { admissionUidOf, decodeReview, type DecodedAdmissionReview, type Review } from './review.ts';
export {
  RECORD_HOOK,
  webhookConfiguration,
  type HookEndpoint,
  type HookProfile,
  type WebhookConfigurationOptions,
} from './gate/webhook-configuration.ts';
export { hasAllocations, hasRandomSuffix, isTokenVolume, SERVER_MADE, withoutJobUid } from './canonical/server-made.ts';
export { normalDifference } from './canonical/transition.ts';
export { at, isList, isObject, jsonEqual, listAt, mapAt, textAt, withMember } from './json.ts';
export { APP_ARMOR, appArmorProfileOf } from './workloads/app-armor.ts';
export { withoutReports } from './status-report.ts';
export { isGovernedMutator, workloadNamespaces } from './workloads/governed-mutators.ts';
export {
  isMutator,
  keepsBehaviour,
  mutableEntries,
  reachesAny,
  selectableNamespaces,
  withResolvedSelectors,
} from './workloads/mutator-reach.ts';
export { selectsLabels } from './workloads/label-selector.ts';
export {
  coversCreation,
  matchOfWebhook,
  MUTATOR_GROUP,
  MUTATOR_RESOURCES,
  mutatorObject,
  mutatorsOf,
  NAME_LABEL,
  selectsCreation,
  type Mutator,
  type MutatorObject,
} from './workloads/mutators.ts';
export {
  containersOf,
  followsTemplate,
  keepsPrograms,
  requestedLabels,
  TEMPLATED,
  workloadPair,
} from './workloads/templates.ts';
export { hookAddress, withUrl, type HookAddress } from './gate/hook-address.ts';
export {
  announcedClient,
  concealedUrl,
  hookClientHash,
  hookEntryHash,
  entryNamesOf,
  hookEntryName,
  hookEntryProblems,
  isHookEntry,
} from './gate/hook-entry.ts';
export { canaryNamespace, isGated, soleNamespace } from './gate/gate-scope.ts';
export { isNodeConnection } from './gate/node-connection.ts';
export {
  FORMER_GUARD_VALIDATIONS,
  GUARD_NAME,
  GUARD_VALIDATIONS,
  guardManifests,
  REPLACES_ANNOTATION,
} from './gate/guard-manifests.ts';
export { isProbe, PROBE_LABEL, PROBE_PREFIX, probeEntry, probeEntryName } from './gate/probe.ts';
export { staticGuardEntryName, staticGuardManifest } from './gate/static-guard.ts';
export {
  canaryName,
  OPEN_PATH_SUFFIX,
  OPEN_TIMEOUT_SECONDS,
  openEntryName,
  withoutZone,
  zoneEntries,
  type ZoneName,
} from './gate/zone-entries.ts';
export {
  CONFIRM_PATHS,
  confirmedEntries,
  confirmEntryName,
  DECIDE_PATH_SUFFIX,
  fileSecretOf,
  hasSecretPath,
  isDecidingEntry,
  keyOf,
  pathOf,
  singleEntries,
  singleEntry,
  withKey,
  withoutKey,
} from './gate/confirmed-entries.ts';
export { withoutPerCallText } from './unknown-fields.ts';
export { keyFingerprint, pathKeysName, REPLACED_KEY_GRACE_MS } from './gate/path-secret.ts';
export { installedHook, NARROWED, type InstalledHook } from './gate/installed-hook.ts';
export { ACCESS_REQUESTS, DEFAULT_REPLICAS, attestedReplicas, verbOf } from './workloads/access-verbs.ts';

export { contentPaths, normalForm, withoutEmptyMetadata } from './canonical/result.ts';
export { OUTDATED_EXEMPTIONS, proposedPolicies, scopeLag } from './gate/gate-lag.ts';
export { OPERATOR_CONDITION } from './gate/match-conditions.ts';
export { askedSeconds, shortensGracePeriod } from './workloads/grace-period.ts';
