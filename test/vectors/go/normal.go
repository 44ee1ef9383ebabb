package main

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The normal form: section 2 of docs/reference/evidence-contents.md.

const projected = `{"defaultMode":420,"sources":[{"serviceAccountToken":{"expirationSeconds":3607,"path":"token"}},{"configMap":{"items":[{"key":"ca.crt","path":"ca.crt"}],"name":"kube-root-ca.crt"}},{"downwardAPI":{"items":[{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.namespace"},"path":"namespace"}]}}]}`

const serverMade = "{server-made}"

var tokenVolume = regexp.MustCompile(`^kube-api-access-[bcdfghjklmnpqrstvwxz2456789]{5}$`)

// form is what the normal form of an object depends on, besides the object. `kind` is GROUP/RESOURCE.
type form struct {
	kind  string
	rules int64
}

func dotted(path string) []string { return strings.Split(path, ".") }

// mapAt returns nil, which can be read and deleted from, if there is no map.
func mapAt(value any, path string) object {
	found, _ := at(value, dotted(path)...).(object)
	return found
}

func isNone(value any) bool { return text(value) == "None" || holds(list(value), "None") }

func isInteger(value any) bool {
	n, err := strconv.ParseInt(canonical(value), 10, 64)
	return err == nil && -1<<53 < n && n < 1<<53
}

func remove(value any, path ...string) {
	if path[0] == "*" {
		for _, one := range list(value) {
			remove(one, path[1:]...)
		}
	} else if len(path) > 1 {
		remove(at(value, path[0]), path[1:]...)
	} else if o, _ := value.(object); !isNone(o[path[0]]) {
		delete(o, path[0])
	}
}

func dropEmpty(o object, paths []string) {
	for _, path := range paths {
		if found := mapAt(o, path); found != nil && len(found) == 0 {
			remove(o, dotted(path)...)
		}
	}
}

func isHook(o any) bool {
	return slices.ContainsFunc(listed("hook annotations"), func(key string) bool { return text(o, "metadata", "annotations", key) != "" })
}

func (f form) isTokenSecret(o any) bool {
	return f.kind == "/secrets" && text(o, "type") == "kubernetes.io/service-account-token"
}

func (f form) hasBalancer(o any) bool {
	return f.kind == "/services" && holds(list(o, "metadata", "finalizers"), lists["balancer finalizer"])
}

// removalsOf returns the rows of the table that apply to an object.
func (f form) removalsOf(o any) []removal {
	fits := map[string]bool{"all": true, "all but selected resources": !isListed("selected resources", f.kind), "hooks": isHook(o), "token Secrets": f.isTokenSecret(o), f.kind: true}
	return slices.DeleteFunc(slices.Clone(removals), func(row removal) bool { return !fits[row.of] || f.rules < row.since })
}

func renameTokenVolume(pod object) {
	tokens := slices.DeleteFunc(slices.Clone(list(pod, "spec", "volumes")), func(v any) bool {
		return !tokenVolume.MatchString(text(v, "name")) || len(v.(object)) != 2 || canonical(at(v, "projected")) != projected
	})
	if len(tokens) != 1 {
		return
	}
	name := text(tokens[0], "name")
	for _, container := range slices.Concat(list(pod, "spec", "containers"), list(pod, "spec", "initContainers")) {
		tokens = append(tokens, list(container, "volumeMounts")...)
	}
	for _, one := range tokens {
		if text(one, "name") == name {
			one.(object)["name"] = "kube-api-access-*****"
		}
	}
}

func replaceJobUID(job object) {
	for _, path := range listed("Job maps") {
		for _, key := range listed("Job labels") {
			if uid := text(job, "metadata", "uid"); uid != "" && text(mapAt(job, path), key) == uid {
				mapAt(job, path)[key] = serverMade
			}
		}
	}
	if labels := at(job, "metadata", "labels"); text(labels, "controller-uid") == serverMade && equal(labels, at(job, "spec", "template", "metadata", "labels")) {
		remove(job, "metadata", "labels")
	}
}

func (f form) dropFinalizers(o object) {
	var names []string
	if f.hasBalancer(o) {
		names = listed("balancer finalizer")
	}
	if f.rules >= 7 && isHook(o) {
		names = append(names, listed("hook finalizers")...)
	}
	if own, found := at(o, "metadata", "finalizers").([]any); found && names != nil {
		own = slices.DeleteFunc(own, func(name any) bool { return slices.Contains(names, text(name)) })
		if mapAt(o, "metadata")["finalizers"] = own; len(own) == 0 {
			remove(o, "metadata", "finalizers")
		}
	}
}

func (f form) normal(value any) object {
	o := clone(value).(object)
	if f.kind == "/pods" {
		renameTokenVolume(o)
	}
	if f.kind == "batch/jobs" {
		replaceJobUID(o)
	}
	f.dropFinalizers(o)
	delete(o, "status")
	remove(o, "metadata", "uid")
	if isInteger(at(o, "spec", "replicas")) {
		remove(o, "spec", "replicas")
	}
	for _, row := range f.removalsOf(value) {
		for _, key := range strings.Fields(row.keys) {
			remove(o, append(dotted(row.in), key)...)
		}
	}
	if f.rules >= 10 && f.isTokenSecret(o) {
		dropEmpty(o, []string{"data"})
	}
	dropEmpty(o, listed("metadata maps"))
	return o
}
