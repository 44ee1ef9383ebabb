package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A verifier for docs/reference/evidence-contents.md, without the marks. The numbers are those of its sections.

// 1
var elementKeys = map[string][]string{"addresses": {"type"}, "conditions": {"type"}, "hostAliases": {"ip"}, "podIPs": {"ip"}, "ownerReferences": {"uid"},
	"ports": {"containerPort protocol", "port protocol"}, "topologySpreadConstraints": {"topologyKey whenUnsatisfiable"}, "volumeDevices": {"devicePath"}, "volumeMounts": {"mountPath"}}

func oneOf(value, words string) bool { return slices.Contains(strings.Fields(words), value) }

// keyed returns the element keys of each list, or nil.
func keyed(field any, lists ...[]any) [][]any {
	candidates := elementKeys[text(field)]
	if oneOf(text(field), "claims containers env ephemeralContainers imagePullSecrets initContainers matchConditions resourceClaims schedulingGates secrets volumes webhooks") {
		candidates = []string{"name"}
	}
next:
	for _, names := range candidates {
		keys := make([][]any, len(lists))
		for i, elements := range lists {
			for _, element := range elements {
				key := pick(element, names)
				for _, name := range strings.Fields(names) {
					_, isText := key[name].(string)
					if _, isNumber := key[name].(json.Number); !isText && !isNumber || holds(keys[i], key) {
						continue next
					}
				}
				keys[i] = append(keys[i], key)
			}
		}
		return keys
	}
	return nil
}

func holds(values []any, value any) bool {
	return slices.ContainsFunc(values, func(one any) bool { return equal(one, value) })
}

func difference(from, to any, path []any) []any {
	changes := []any{}
	was, isMap := from.(object)
	is, areMaps := to.(object)
	segment := func(key string) any { return key }
	fromList, isList := from.([]any)
	toList, areLists := to.([]any)
	if isList && areLists && keyed(path[len(path)-1], fromList, toList) != nil {
		keys := keyed(path[len(path)-1], fromList, toList)
		was, is, segment = object{}, object{}, func(key string) any { return parse([]byte(key)) }
		for i, key := range keys[0] {
			was[canonical(key)] = fromList[i]
		}
		added, next := []any{}, any(nil)
		for i, key := range slices.Backward(keys[1]) {
			if is[canonical(key)] = toList[i]; holds(keys[0], key) {
				next = key
			} else {
				added = append([]any{object{"key": key, "before": next}}, added...)
			}
		}
		shared := func(a, b []any) []any {
			return slices.DeleteFunc(slices.Clone(a), func(key any) bool { return !holds(b, key) })
		}
		if !equal(shared(keys[0], keys[1]), shared(keys[1], keys[0])) {
			changes = append(changes, object{"path": path, "order": object{"old": keys[0], "new": keys[1]}})
		} else if len(added) > 0 {
			changes = append(changes, object{"path": path, "added": added})
		}
	} else if !isMap || !areMaps {
		if !equal(from, to) {
			changes = append(changes, object{"path": path, "old": from, "new": to})
		}
		return changes
	}
	for _, key := range sorted(with(was, is)) {
		below := append(slices.Clone(path), segment(key))
		if !has(was, key) {
			changes = append(changes, object{"path": below, "new": is[key]})
		} else if !has(is, key) {
			changes = append(changes, object{"path": below, "old": was[key]})
		} else {
			changes = append(changes, difference(was[key], is[key], below)...)
		}
	}
	return changes
}

// 2
const (
	toolAnnotations = `argocd.argoproj.io/tracking-id autoscaling.alpha.kubernetes.io/conditions autoscaling.alpha.kubernetes.io/current-metrics deployment.kubernetes.io/revision
		deprecated.daemonset.template.generation meta.helm.sh/release-name meta.helm.sh/release-namespace pv.kubernetes.io/bind-completed pv.kubernetes.io/bound-by-controller
		pv.kubernetes.io/migrated-to volume.beta.kubernetes.io/storage-provisioner volume.kubernetes.io/selected-node volume.kubernetes.io/storage-provisioner`
	toolLabels = `app.kubernetes.io/managed-by argocd.argoproj.io/instance helm.toolkit.fluxcd.io/name helm.toolkit.fluxcd.io/namespace kustomize.toolkit.fluxcd.io/name
		kustomize.toolkit.fluxcd.io/namespace`
	projected = `{"defaultMode":420,"sources":[{"serviceAccountToken":{"expirationSeconds":3607,"path":"token"}},{"configMap":{"items":[{"key":"ca.crt","path":"ca.crt"}],"name":"kube-root-ca.crt"}},{"downwardAPI":{"items":[{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.namespace"},"path":"namespace"}]}}]}`
)

var (
	tokenVolume  = regexp.MustCompile(`^kube-api-access-[bcdfghjklmnpqrstvwxz2456789]{5}$`)
	metadataMaps = []string{"metadata.annotations", "metadata.labels", "spec.template.metadata.annotations"}
	assigned     = map[string]string{
		"/persistentvolumeclaims": "spec.volumeName", "/pods": "spec.nodeName", "/services": "spec.clusterIP spec.clusterIPs spec.healthCheckNodePort spec.ports.*.nodePort",
		"admissionregistration.k8s.io/mutatingwebhookconfigurations": "webhooks.*.clientConfig.caBundle", "admissionregistration.k8s.io/validatingwebhookconfigurations": "webhooks.*.clientConfig.caBundle",
		"apiextensions.k8s.io/customresourcedefinitions": "spec.conversion.webhook.clientConfig.caBundle", "apiregistration.k8s.io/apiservices": "spec.caBundle"}
)

func dotted(path string) []string { return strings.Split(path, ".") }

// mapAt returns nil, which can be read and deleted from, if there is no map.
func mapAt(value any, path string) object {
	found, _ := at(value, dotted(path)...).(object)
	return found
}

func remove(value any, path ...string) {
	if path[0] == "*" {
		for _, one := range list(value) {
			remove(one, path[1:]...)
		}
	} else if len(path) > 1 {
		remove(at(value, path[0]), path[1:]...)
	} else if o, _ := value.(object); text(o, path[0]) != "None" && !holds(list(o, path[0]), "None") {
		delete(o, path[0])
	}
}

func dropEmpty(o object) {
	for _, path := range metadataMaps {
		if found := mapAt(o, path); found != nil && len(found) == 0 {
			remove(o, dotted(path)...)
		}
	}
}

func normal(value any, kind string, isSeven bool) object {
	o := clone(value).(object)
	tokens := slices.DeleteFunc(slices.Clone(list(o, "spec", "volumes")), func(v any) bool {
		return !tokenVolume.MatchString(text(v, "name")) || len(v.(object)) != 2 || canonical(at(v, "projected")) != projected
	})
	if kind == "/pods" && len(tokens) == 1 {
		name := text(tokens[0], "name")
		for _, container := range slices.Concat(list(o, "spec", "containers"), list(o, "spec", "initContainers")) {
			tokens = append(tokens, list(container, "volumeMounts")...)
		}
		for _, one := range tokens {
			if text(one, "name") == name {
				one.(object)["name"] = "kube-api-access-*****"
			}
		}
	}
	if kind == "batch/jobs" {
		for _, path := range []string{"metadata.labels", "spec.selector.matchLabels", "spec.template.metadata.labels"} {
			for _, key := range []string{"controller-uid", "batch.kubernetes.io/controller-uid"} {
				if uid := text(o, "metadata", "uid"); uid != "" && text(mapAt(o, path), key) == uid {
					mapAt(o, path)[key] = "{server-made}"
				}
			}
		}
		if labels := at(o, "metadata", "labels"); text(labels, "controller-uid") == "{server-made}" && equal(labels, at(o, "spec", "template", "metadata", "labels")) {
			remove(o, "metadata", "labels")
		}
	}
	notes, labels, paths, finalizers := toolAnnotations, toolLabels, assigned[kind]+" metadata.uid", ""
	if balancer := "service.kubernetes.io/load-balancer-cleanup"; kind == "/services" && holds(list(o, "metadata", "finalizers"), balancer) {
		finalizers = balancer
	}
	if isSeven {
		notes += " argocd.argoproj.io/installation-id"
		if own := mapAt(o, "metadata.annotations"); text(own, "helm.sh/hook")+text(own, "argocd.argoproj.io/hook") != "" {
			paths, finalizers = paths+" metadata.deletionTimestamp metadata.deletionGracePeriodSeconds", finalizers+" argocd.argoproj.io/hook-finalizer foregroundDeletion"
		}
	}
	if own, found := at(o, "metadata", "finalizers").([]any); found && finalizers != "" {
		own = slices.DeleteFunc(own, func(name any) bool { return oneOf(text(name), finalizers) })
		if mapAt(o, "metadata")["finalizers"] = own; len(own) == 0 {
			remove(o, "metadata", "finalizers")
		}
	}
	if _, err := strconv.Atoi(canonical(at(o, "spec", "replicas"))); err == nil {
		paths += " spec.replicas"
	}
	if oneOf(kind, "/pods /namespaces /nodes") {
		labels = ""
	}
	for i, names := range []string{notes, labels, "kubectl.kubernetes.io/restartedAt"} {
		for _, name := range strings.Fields(names) {
			remove(mapAt(o, metadataMaps[i]), name)
		}
	}
	for _, path := range strings.Fields(paths) {
		remove(o, dotted(path)...)
	}
	delete(o, "status")
	dropEmpty(o)
	return o
}

// 3
func token(segment any) string {
	name := text(segment)
	if key, isKey := segment.(object); isKey {
		fields := []string{}
		for _, field := range sorted(key) {
			fields = append(fields, fmt.Sprintf("%s=%v", field, key[field]))
		}
		name = "[" + strings.Join(fields, ",") + "]"
	}
	return "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(name)
}

func freed(value object, group string, ignored []any) object {
	o := clone(value).(object)
	for i, path := range metadataMaps {
		for key := range mapAt(o, path) {
			if (i < 2 || group == "apps") && holds(ignored, "/"+strings.ReplaceAll(path, ".", "/")+token(key)) {
				delete(mapAt(o, path), key)
			}
		}
	}
	if !equal(o, value) {
		dropEmpty(o)
	}
	return o
}

func prepared(value object) object {
	o := clone(value).(object)
	fill := func(parent object, keys string) {
		for _, key := range strings.Fields(keys) {
			if parent != nil && parent[key] == nil {
				parent[key] = object{}
			}
		}
	}
	set := object{}
	for _, name := range list(o, "metadata", "finalizers") {
		set[text(name)] = true
	}
	if metadata := mapAt(o, "metadata"); metadata != nil {
		metadata["finalizers"] = set
	}
	fill(mapAt(o, "metadata"), "annotations labels")
	fill(mapAt(o, "spec.template.metadata"), "annotations labels")
	if text(o, "apiVersion") == "v1" && oneOf(text(o, "kind"), "ConfigMap Secret") {
		fill(o, "data binaryData")
	}
	return o
}

// leavesOf notes each leaf of a value by its pointer.
func leavesOf(value, other, field any, pointer string, into object) {
	members, _ := value.(object)
	if len(members)+len(list(value)) == 0 {
		into[pointer] = value
	}
	for key, inner := range members {
		leavesOf(inner, at(other, key), key, pointer+token(key), into)
	}
	keys := keyed(field, list(value), list(other))
	for i, inner := range list(value) {
		segment := any(strconv.Itoa(i))
		if keys != nil {
			segment = keys[0][i]
		}
		leavesOf(inner, nil, nil, pointer+token(segment), into)
	}
}

func governed(changes, ignored []any) []any {
	isFree := func(change any) bool {
		pointer, path, sides := "", list(change, "path"), []object{{}, {}}
		for _, segment := range path {
			pointer += token(segment)
		}
		for i, side := range []string{"old", "new"} {
			if has(change, side) {
				leavesOf(at(change, side), at(change, []string{"new", "old"}[i]), path[len(path)-1], pointer, sides[i])
			}
		}
		for leaf := range with(sides[0], sides[1]) {
			if (has(sides[0], leaf) != has(sides[1], leaf) || !equal(sides[0][leaf], sides[1][leaf])) && !holds(ignored, leaf) {
				return false
			}
		}
		return !has(change, "added") && (!has(change, "order") || holds(ignored, pointer))
	}
	kept := []any{}
	for _, change := range changes {
		if path := list(change, "path"); has(change, "added") {
			added := slices.DeleteFunc(list(change, "added"), func(one any) bool {
				return slices.ContainsFunc(changes, func(own any) bool {
					return equal(at(own, "path"), append(slices.Clone(path), at(one, "key"))) && isFree(own)
				})
			})
			if len(added) > 0 && !oneOf(text(path[len(path)-1]), "conditions imagePullSecrets ownerReferences secrets volumes") {
				kept = append(kept, object{"path": path, "added": added})
			}
		} else if !isFree(change) {
			kept = append(kept, change)
		}
	}
	return kept
}

func resultParts(change, attributes, commitment any) object {
	group, isSeven, ignored := text(attributes, "group"), has(commitment, "base"), list(commitment, "ignored")
	kind, old, changed := group+"/"+text(attributes, "resource"), at(change, "old"), at(change, "new")
	of := func(value any) object { return object{"v": 1, "result": value} }
	parts := object{"result": of(nil)}
	var result object
	if changed != nil {
		exact := normal(changed, kind, isSeven)
		if has(changed, "status") && (!has(old, "status") || !equal(at(old, "status"), at(changed, "status"))) {
			exact["status"] = at(changed, "status")
		}
		result = freed(exact, group, ignored)
		if parts["result"] = of(result); !equal(result, exact) {
			parts["exact"] = of(exact)
		}
		if next := clone(result).(object); isSeven && has(next, "status") {
			delete(next, "status")
			parts["next"] = of(next)
		}
	}
	if isSeven && old != nil {
		base := freed(normal(old, kind, true), group, ignored)
		if parts["base"] = of(base); changed != nil {
			if has(result, "status") {
				base = with(base, pick(old, "status"))
			}
			from, to, uid := prepared(base), prepared(result), text(old, "metadata", "uid")
			parts["delta"] = object{"v": 1, "uid": uid, "changes": governed(difference(from, to, nil), ignored)}
			parts["undo"] = object{"v": 1, "uid": uid, "changes": governed(difference(to, from, nil), ignored)}
		}
	}
	return parts
}

// 1, 3 and 4
func checkContent(body, attestation any) {
	change, attributes, commitment := at(body, "change"), at(attestation, "attributes"), at(attestation, "commitment")
	operation, strict := text(attributes, "operation"), clone(change)
	if number(body, "v") == 2 {
		delete(mapAt(strict, "old"), "status")
		delete(mapAt(strict, "new"), "status")
	}
	parts, rest := object{"strict": strict, "diff": strict}, pick(change, "v operation options unknown")
	if operation == "DELETE" {
		parts["diff"] = rest
	} else if operation == "UPDATE" {
		parts["diff"] = with(rest, object{"changes": difference(at(change, "old"), at(change, "new"), nil)})
	}
	if has(commitment, "result") {
		parts = with(parts, resultParts(change, attributes, commitment))
	}
	must(len(parts) == len(mapAt(body, "salts")), "other parts")
	for part, value := range parts {
		must(hex.EncodeToString(domain("commitment", unhex(at(body, "salts", part)), []byte(canonical(value)))) == text(commitment, part), "commitment "+part)
	}
	for binding, want := range mapAt(attestation, "digest") {
		fields := with(pick(attributes, "cluster group name namespace resource"), object{"alg": "sha256", "v": 1, "binding": binding, "commitment": at(commitment, binding)})
		if options := text(attributes, "options"); binding == "result" {
			fields = with(fields, pick(commitment, "restart"))
			if replicas := at(commitment, "replicas"); at(replicas, "asked") != at(replicas, "was") {
				fields["replicas"] = at(replicas, "asked")
			}
			if operation == "DELETE" {
				fields["uid"] = at(attributes, "uid")
			}
			if strings.Contains(options, `"propagationPolicy":"Orphan"`) || strings.Contains(options, `"orphanDependents":true`) {
				fields["orphans"] = true
			}
		} else {
			if fields = with(fields, pick(attributes, "operation options subresource uid version")); oneOf(operation, "CREATE CONNECT") {
				fields["uid"] = ""
			}
			if name := text(attributes, "name"); at(attributes, "generatedName") == true {
				fields["generatedName"], fields["name"] = true, name[:len(name)-5]+"*****"
			}
		}
		must(hashOf("digest", fields) == want, "digest "+binding)
	}
}

// verifyContents takes examples as in test/vectors/evidence/contents.json.
func verifyContents(examples []any) {
	for _, example := range examples {
		func() {
			defer func() { fmt.Printf("%s: %v\n", text(example, "name"), recover()) }()
			checkContent(at(example, "body"), at(example, "attestation"))
		}()
	}
}
