import type { Json, JsonObject } from '../../types/json.ts';
import { at, isList, isObject, jsonEqual, textAt } from '../json.ts';
import type { Review } from '../review.ts';
import { celTest, fieldTest, had, has, unchanged, type CelTest } from './cel-test.ts';

/**
 * A condition in two forms, which must agree: CEL for the API server's matchConditions, and code for the webhook. In CEL a field that may be absent
 * needs has(); `object` is null for DELETE and `oldObject` for CREATE.
 */
export interface Condition {
  /** The CEL of editions 1 to 4, if they have the condition. Installed configurations are compared with this text, so it never changes. */
  readonly cel?: string;
  /** The CEL of later editions: the condition holds if all tests of one alternative do. */
  readonly alternatives: readonly (readonly CelTest[])[];
  readonly holds: (review: Review) => boolean;
}

const objectsOf = (review: Review): readonly JsonObject[] =>
  [review.object, review.oldObject].filter((object) => object !== null);

const textList = (values: readonly string[]): string => `[${values.map((value) => `'${value}'`).join(', ')}]`;

/** A controller of one of these kinds owns the object, before or after the change, so this includes adoption and release. */
export function controlledBy(...kinds: readonly string[]): Condition {
  const owned = (name: string): string =>
    `(${name} != null && has(${name}.metadata.ownerReferences) && ${name}.metadata.ownerReferences.exists(o, o.kind in ${textList(kinds)} && has(o.controller) && o.controller))`;
  return {
    cel: `(${owned('object')} || ${owned('oldObject')})`,
    alternatives: [
      [
        fieldTest(
          'controller',
          'metadata.ownerReferences',
          '(after + before).exists(o, o.kind in args && o.?controller.orValue(false))',
          kinds,
        ),
      ],
    ],
    holds: (review) =>
      objectsOf(review).some((object) => {
        const owners = at(object, 'metadata', 'ownerReferences');
        return (
          isList(owners) &&
          owners.some((owner) => kinds.includes(textAt(owner, 'kind')) && at(owner, 'controller') === true)
        );
      }),
  };
}

/** UPDATE or DELETE of an object that names an owner. */
export const hadOwner: Condition = {
  cel: `(has(oldObject.metadata.ownerReferences) && size(oldObject.metadata.ownerReferences) > 0)`,
  alternatives: [[had('metadata', 'ownerReferences')]],
  holds: ({ oldObject }) => isFilledList(at(oldObject ?? undefined, 'metadata', 'ownerReferences')),
};

/** The object has a finalizer of the garbage collector, and is being deleted. */
export const hadCollectorFinalizer: Condition = {
  cel: `(has(oldObject.metadata.deletionTimestamp) && has(oldObject.metadata.finalizers) && oldObject.metadata.finalizers.exists(f, f in ['orphan', 'foregroundDeletion']))`,
  alternatives: [[had('metadata', 'deletionTimestamp'), had('metadata.finalizers', 'orphan', 'foregroundDeletion')]],
  holds: ({ oldObject }) => {
    const finalizers = at(oldObject ?? undefined, 'metadata', 'finalizers');
    if (!isTerminating(oldObject) || !isList(finalizers)) return false;
    return finalizers.some((finalizer) => finalizer === 'orphan' || finalizer === 'foregroundDeletion');
  },
};

/** The object was already being deleted. */
export const wasTerminating: Condition = {
  cel: `has(oldObject.metadata.deletionTimestamp)`,
  alternatives: [[had('metadata', 'deletionTimestamp')]],
  holds: ({ oldObject }) => isTerminating(oldObject),
};

/** The kubelet's copy of a static pod. */
export const isMirrorPod: Condition = {
  cel: `((object != null && has(object.metadata.annotations) && 'kubernetes.io/config.mirror' in object.metadata.annotations) || (oldObject != null && has(oldObject.metadata.annotations) && 'kubernetes.io/config.mirror' in oldObject.metadata.annotations))`,
  alternatives: [
    [has('metadata.annotations', 'kubernetes.io/config.mirror')],
    [had('metadata.annotations', 'kubernetes.io/config.mirror')],
  ],
  holds: (review) =>
    objectsOf(review).some(
      (object) => at(object, 'metadata', 'annotations', 'kubernetes.io/config.mirror') !== undefined,
    ),
};

/** Only exclusions for kubelets use this, so the user has the prefix. */
const OWN_NODE = `request.userInfo.username.substring(${'system:node:'.length})`;

/** The object has the name of the calling node. */
export const isOwnNode: Condition = {
  cel: `(has(request.name) && request.userInfo.username == 'system:node:' + request.name)`,
  alternatives: [[celTest('own-node', `has(request.name) && request.name == ${OWN_NODE}`)]],
  holds: ({ name, user }) => name !== '' && user === `system:node:${name}`,
};

/** A pod on the calling node, or devices of this node. */
export const isOnOwnNode: Condition = {
  cel: `((oldObject != null && has(oldObject.spec.nodeName) && request.userInfo.username == 'system:node:' + oldObject.spec.nodeName) || (oldObject == null && object != null && has(object.spec.nodeName) && request.userInfo.username == 'system:node:' + object.spec.nodeName))`,
  alternatives: [[fieldTest('on-own-node', 'spec.nodeName', `(oldObject == null ? after : before) == ${OWN_NODE}`)]],
  holds: ({ object, oldObject, user }) => {
    const node = textAt(oldObject ?? object ?? undefined, 'spec', 'nodeName');
    return node !== '' && user === `system:node:${node}`;
  },
};

/** A node of a cloud that does not respond: a cloud controller deletes no others (k8s.io/cloud-provider, controllers/nodelifecycle). */
export const isUnreadyCloudNode: Condition = {
  cel: `(has(oldObject.spec.providerID) && oldObject.spec.providerID != '' && !(has(oldObject.status.conditions) && oldObject.status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')))`,
  alternatives: [
    [
      had('spec', 'providerID'),
      fieldTest('unready', 'status.conditions', `before.all(c, c.type != 'Ready' || c.status != 'True')`),
    ],
  ],
  holds: ({ oldObject }) => {
    const conditions = at(oldObject ?? undefined, 'status', 'conditions');
    const isReady =
      isList(conditions) &&
      conditions.some((condition) => textAt(condition, 'type') === 'Ready' && textAt(condition, 'status') === 'True');
    return textAt(oldObject ?? undefined, 'spec', 'providerID') !== '' && !isReady;
  },
};

/** TokenRequest for a token that is valid only as long as the pod (or Secret, or node) that it is bound to. */
export const isBoundToken: Condition = {
  cel: `(has(object.spec.boundObjectRef) && object.spec.boundObjectRef != null)`,
  alternatives: [[fieldTest('bound', 'spec.boundObjectRef', 'type(after) == map')]],
  holds: ({ object }) => isObject(at(object ?? undefined, 'spec', 'boundObjectRef')),
};

const KUBELET_SIGNERS = ['kubernetes.io/kube-apiserver-client-kubelet', 'kubernetes.io/kubelet-serving'];

/** A certificate for a kubelet as server or client. */
export const isKubeletCertificate: Condition = {
  cel: `(has(object.spec.signerName) && object.spec.signerName in ${textList(KUBELET_SIGNERS)})`,
  alternatives: [[fieldTest('is', 'spec.signerName', 'after in args', KUBELET_SIGNERS)]],
  holds: ({ object }) => KUBELET_SIGNERS.includes(textAt(object ?? undefined, 'spec', 'signerName')),
};

/** A ClusterRole that aggregates others, before and after the change. */
export const isAggregated: Condition = {
  cel: `(has(object.aggregationRule) && has(oldObject.aggregationRule) && object.aggregationRule == oldObject.aggregationRule)`,
  alternatives: [[had('', 'aggregationRule'), unchanged('aggregationRule')]],
  holds: ({ object, oldObject }) => {
    const rule = at(object ?? undefined, 'aggregationRule');
    return rule !== undefined && jsonEqual(rule, at(oldObject ?? undefined, 'aggregationRule'));
  },
};

/** An APIService that the API server itself serves. */
export const isLocalApiService: Condition = {
  cel: `((object == null || !has(object.spec.service)) && (oldObject == null || !has(oldObject.spec.service)))`,
  alternatives: [[fieldTest('local', 'spec.service', 'after == [] && before == []')]],
  holds: (review) => objectsOf(review).every((object) => at(object, 'spec', 'service') === undefined),
};

/** A Secret of this type, before the change. */
export function hadSecretType(type: string): Condition {
  return {
    cel: `(has(oldObject.type) && oldObject.type == '${type}')`,
    alternatives: [[fieldTest('was', 'type', 'before in args', [type])]],
    holds: ({ oldObject }) => textAt(oldObject ?? undefined, 'type') === type,
  };
}

/** It had this label before the change. */
export function hadLabel(label: string): Condition {
  return {
    cel: `(has(oldObject.metadata.labels) && '${label}' in oldObject.metadata.labels)`,
    alternatives: [[had('metadata.labels', label)]],
    holds: ({ oldObject }) => at(oldObject ?? undefined, 'metadata', 'labels', label) !== undefined,
  };
}

/** A Job that is configured to be deleted after its end. */
export const hadTimeToLive: Condition = {
  cel: `has(oldObject.spec.ttlSecondsAfterFinished)`,
  alternatives: [[had('spec', 'ttlSecondsAfterFinished')]],
  holds: ({ oldObject }) => at(oldObject ?? undefined, 'spec', 'ttlSecondsAfterFinished') !== undefined,
};

export function anyOf(...conditions: readonly Condition[]): Condition {
  return {
    cel: `(${conditions.map(({ cel }) => cel).join(' || ')})`,
    alternatives: conditions.flatMap(({ alternatives }) => alternatives),
    holds: (review) => conditions.some(({ holds }) => holds(review)),
  };
}

export function allOf(...conditions: readonly Condition[]): Condition {
  return {
    cel: `(${conditions.map(({ cel }) => cel).join(' && ')})`,
    alternatives: conditions.reduce<Condition['alternatives']>(
      (products, { alternatives }) => products.flatMap((tests) => alternatives.map((more) => [...tests, ...more])),
      [[]],
    ),
    holds: (review) => conditions.every(({ holds }) => holds(review)),
  };
}

function isTerminating(object: JsonObject | null): boolean {
  return at(object ?? undefined, 'metadata', 'deletionTimestamp') !== undefined;
}

function isFilledList(value: Json | undefined): boolean {
  return isList(value) && value.length > 0;
}
