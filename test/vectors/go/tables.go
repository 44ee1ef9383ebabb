package main

import (
	"fmt"
	"slices"
	"strings"
)

// The tables of docs/reference/evidence-contents.md. Words are separated by white space.

var elementKeys = map[string][]string{
	"addresses":                 {"type"},
	"claims":                    {"name"},
	"conditions":                {"type"},
	"containers":                {"name"},
	"env":                       {"name"},
	"ephemeralContainers":       {"name"},
	"hostAliases":               {"ip"},
	"imagePullSecrets":          {"name"},
	"initContainers":            {"name"},
	"matchConditions":           {"name"},
	"ownerReferences":           {"uid"},
	"podIPs":                    {"ip"},
	"ports":                     {"containerPort protocol", "port protocol"},
	"resourceClaims":            {"name"},
	"schedulingGates":           {"name"},
	"secrets":                   {"name"},
	"topologySpreadConstraints": {"topologyKey whenUnsatisfiable"},
	"volumeDevices":             {"devicePath"},
	"volumeMounts":              {"mountPath"},
	"volumes":                   {"name"},
	"webhooks":                  {"name"},
}

type removal struct {
	of       string
	since    int64
	in, keys string
	setBy    string
}

var removals = []removal{
	{"all", 3, "metadata.annotations", `autoscaling.alpha.kubernetes.io/conditions autoscaling.alpha.kubernetes.io/current-metrics deployment.kubernetes.io/revision
		deprecated.daemonset.template.generation pv.kubernetes.io/bind-completed pv.kubernetes.io/bound-by-controller pv.kubernetes.io/migrated-to
		volume.beta.kubernetes.io/storage-provisioner volume.kubernetes.io/selected-node volume.kubernetes.io/storage-provisioner`, "cluster"},
	{"all", 3, "metadata.annotations", "argocd.argoproj.io/tracking-id meta.helm.sh/release-name meta.helm.sh/release-namespace", "tool"},
	{"all", 7, "metadata.annotations", "argocd.argoproj.io/installation-id", "tool"},
	{"all", 3, "spec.template.metadata.annotations", restartedAt, "tool"},
	{"all but selected resources", 3, "metadata.labels", `app.kubernetes.io/managed-by argocd.argoproj.io/instance helm.toolkit.fluxcd.io/name helm.toolkit.fluxcd.io/namespace
		kustomize.toolkit.fluxcd.io/name kustomize.toolkit.fluxcd.io/namespace`, "tool"},
	{"hooks", 7, "metadata", "deletionTimestamp deletionGracePeriodSeconds", "tool"},
	{"token Secrets", 10, "data", "ca.crt namespace token", "cluster"},
	{"token Secrets", 10, "metadata.annotations", "kubernetes.io/service-account.uid", "cluster"},
	{"token Secrets", 10, "metadata.labels", "kubernetes.io/legacy-token-last-used", "cluster"},
	{"/persistentvolumeclaims", 3, "spec", "volumeName", "cluster"},
	{"/pods", 3, "spec", "nodeName", "cluster"},
	{"/services", 3, "spec", "clusterIP clusterIPs healthCheckNodePort", "cluster"},
	{"/services", 3, "spec.ports.*", "nodePort", "cluster"},
	{"admissionregistration.k8s.io/mutatingwebhookconfigurations", 3, "webhooks.*.clientConfig", "caBundle", "injector"},
	{"admissionregistration.k8s.io/validatingwebhookconfigurations", 3, "webhooks.*.clientConfig", "caBundle", "injector"},
	{"apiextensions.k8s.io/customresourcedefinitions", 3, "spec.conversion.webhook.clientConfig", "caBundle", "injector"},
	{"apiregistration.k8s.io/apiservices", 3, "spec", "caBundle", "injector"},
}

const restartedAt = "kubectl.kubernetes.io/restartedAt"

var lists = map[string]string{
	"hook annotations":   "helm.sh/hook argocd.argoproj.io/hook",
	"hook finalizers":    "argocd.argoproj.io/hook-finalizer foregroundDeletion",
	"balancer finalizer": "service.kubernetes.io/load-balancer-cleanup",
	"selected resources": "/namespaces /nodes /pods",
	"Job maps":           "metadata.labels spec.selector.matchLabels spec.template.metadata.labels",
	"Job labels":         "batch.kubernetes.io/controller-uid controller-uid",
	"metadata maps":      "metadata.annotations metadata.labels spec.template.metadata.annotations",
	"template counter":   "deprecated.daemonset.template.generation",
	"unseen fields":      "spec.replicas status",
	"unordered lists":    "conditions imagePullSecrets ownerReferences secrets volumes",
	"recreatable resources": `/configmaps /pods /secrets /serviceaccounts batch/jobs rbac.authorization.k8s.io/clusterrolebindings
		rbac.authorization.k8s.io/clusterroles rbac.authorization.k8s.io/rolebindings rbac.authorization.k8s.io/roles`,
}

func listed(name string) []string     { return strings.Fields(lists[name]) }
func isListed(name, word string) bool { return slices.Contains(listed(name), word) }

// printTables prints one line for each entry, so that a test can compare them with the page.
func printTables() {
	for field, keys := range elementKeys {
		fmt.Printf("%s | %s\n", field, strings.Join(keys, "; "))
	}
	for _, row := range removals {
		for _, key := range strings.Fields(row.keys) {
			fmt.Printf("%s | %d | %s | %s | %s\n", row.of, row.since, row.in, key, row.setBy)
		}
	}
	for name := range lists {
		for _, word := range listed(name) {
			fmt.Printf("%s | %s\n", name, word)
		}
	}
}
