/** Text that many bodies have, with the markers of digests.ts, the most frequent last. Part of the format: a change of one byte makes stored bodies unreadable. */
export const BODY_DICTIONARY = Buffer.from(
  '"apiVersion":"rbac.authorization.k8s.io/v1""rules":[{"apiGroups":[""],"resources":["verbs":["get","list","watch"]' +
    '"apiVersion":"batch/v1""apiVersion":"apps/v1","kind":"Deployment""kind":"Secret""type":"Opaque""kind":"Service"' +
    '"spec":{"progressDeadlineSeconds":600,"replicas":1,"revisionHistoryLimit":10,"selector":{"matchLabels":{"app":"' +
    '"strategy":{"rollingUpdate":{"maxSurge":"25%","maxUnavailable":"25%"},"type":"RollingUpdate"},"template":{"metadata":' +
    '"spec":{"containers":[{"args":["command":["env":[{"name":"","value":"valueFrom":{"image":"","imagePullPolicy":"IfNotPresent",' +
    '"ports":[{"containerPort":,"protocol":"TCP"}],"resources":{"limits":{"cpu":"","memory":"Mi"},"requests":{' +
    '"terminationMessagePath":"/dev/termination-log","terminationMessagePolicy":"File","volumeMounts":[{"mountPath":"' +
    '/var/run/secrets/kubernetes.io/serviceaccount","name":"kube-api-access-","readOnly":true}]}],"dnsPolicy":"ClusterFirst",' +
    '"enableServiceLinks":true,"nodeName":"","preemptionPolicy":"PreemptLowerPriority","priority":0,"restartPolicy":"Always",' +
    '"schedulerName":"default-scheduler","securityContext":{},"serviceAccount":"default","serviceAccountName":"default",' +
    '"terminationGracePeriodSeconds":30,"tolerations":[{"effect":"NoExecute","key":"node.kubernetes.io/not-ready",' +
    '"operator":"Exists","tolerationSeconds":300},"volumes":[{"configMap":{"defaultMode":420,' +
    '"status":{"conditions":[{"lastProbeTime":null,"lastTransitionTime":"Z","lastUpdateTime":"Z","message":"",' +
    '"observedGeneration":1,"reason":"","status":"False""status":"True","type":"Ready"}],"phase":"Running"' +
    '"finalizers":["ownerReferences":[{"apiVersion":"","blockOwnerDeletion":true,"controller":true,"kind":"' +
    '"meta.helm.sh/release-name":"","meta.helm.sh/release-namespace":"","helm.sh/chart":"' +
    '"labels":{"app.kubernetes.io/instance":"","app.kubernetes.io/managed-by":"Helm","app.kubernetes.io/name":"' +
    '"creationTimestamp":"20Z","generation":"resourceVersion":"","uid":"\xfc"' +
    '"exact":"\xfb","next":"\xfb","old":null,"operation":"CREATE""new":null,"operation":"DELETE"' +
    '{"alg":"sha256","change":{"new":{"apiVersion":"v1","data":{"},"kind":"ConfigMap","metadata":{"annotations":{"' +
    '"},"name":"","namespace":"kube-system"}},"old":{"apiVersion":"v1","operation":"UPDATE","options":"","v":1},' +
    '"salts":{"base":"\xfb","delta":"\xfb","diff":"\xfb","result":"\xfb","strict":"\xfb","undo":"\xfb"},"v":1}',
  'latin1',
);
