package main

import (
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// The difference of two objects and its changed paths: sections 1 and 3 of docs/reference/evidence-contents.md.

func fitsDouble(value any) bool {
	written, isNumber := value.(json.Number)
	double, err := written.Float64()
	if !isNumber || err != nil {
		return false
	}
	exact, isRead := new(big.Rat).SetString(string(written))
	shortest, _ := new(big.Rat).SetString(strconv.FormatFloat(double, 'e', -1, 64))
	return isRead && exact.Cmp(shortest) == 0
}

// keyed returns the element keys of each list, or nil.
func keyed(field any, lists ...[]any) [][]any {
next:
	for _, names := range elementKeys[text(field)] {
		keys := make([][]any, len(lists))
		for i, elements := range lists {
			for _, element := range elements {
				key := pick(element, names)
				for _, name := range strings.Fields(names) {
					if _, isText := key[name].(string); !isText && !fitsDouble(key[name]) || holds(keys[i], key) {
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

// children returns the members of a map or list by the last segment of their pointer.
func children(value, other, field any) object {
	found := object{}
	members, _ := value.(object)
	for key, inner := range members {
		found[token(key)] = inner
	}
	keys := keyed(field, list(value), list(other))
	for i, inner := range list(value) {
		if keys == nil {
			found[token(strconv.Itoa(i))] = inner
		} else {
			found[token(keys[0][i])] = inner
		}
	}
	return found
}

// changedLeaves compares what two parents have under a key, which only one of them may have.
func changedLeaves(from, to object, key string, field any, pointer string) (paths []string) {
	was, is := children(from[key], to[key], field), children(to[key], from[key], field)
	for segment := range with(was, is) {
		paths = append(paths, changedLeaves(was, is, segment, segment[1:], pointer+segment)...)
	}
	wasLeaf, isLeaf := has(from, key) && len(was) == 0, has(to, key) && len(is) == 0
	if wasLeaf != isLeaf || wasLeaf && !equal(from[key], to[key]) {
		paths = append(paths, pointer)
	}
	return paths
}

func changedPaths(change any) []string {
	pointer, path := "", list(change, "path")
	for _, segment := range path {
		pointer += token(segment)
	}
	if has(change, "order") {
		return []string{pointer}
	}
	side := func(name string) object {
		if !has(change, name) {
			return object{}
		}
		return object{"value": at(change, name)}
	}
	return changedLeaves(side("old"), side("new"), "value", path[len(path)-1], pointer)
}
