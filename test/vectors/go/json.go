package main

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"
)

// JSON without a schema, and its form of RFC 8785. Numbers keep their text.

type object = map[string]any

func parse(raw []byte) any {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	must(decoder.Decode(&value) == nil, "no JSON")
	return value
}

// must ends the verification; `verify` turns that into TAMPERED.
func must(holds bool, problem string) {
	if !holds {
		panic(problem)
	}
}

func at(value any, path ...string) any {
	for _, key := range path {
		inner, _ := value.(object)
		value = inner[key]
	}
	return value
}

func has(value any, key string) bool {
	inner, _ := value.(object)
	_, found := inner[key]
	return found
}

func text(value any, path ...string) string { s, _ := at(value, path...).(string); return s }
func list(value any, path ...string) []any  { l, _ := at(value, path...).([]any); return l }
func number(value any, path ...string) int64 {
	n, _ := at(value, path...).(json.Number)
	i, _ := n.Int64()
	return i
}

func pick(value any, keys string) object {
	picked := object{}
	for _, key := range strings.Fields(keys) {
		if has(value, key) {
			picked[key] = at(value, key)
		}
	}
	return picked
}

func with(a, b object) object { c := maps.Clone(a); maps.Copy(c, b); return c }
func clone(value any) any     { return parse([]byte(canonical(value))) }
func equal(a, b any) bool     { return canonical(a) == canonical(b) }
func hashOf(what string, value any) string {
	return hex.EncodeToString(domain(what, []byte(canonical(value))))
}

func sorted(o object) []string {
	return slices.SortedFunc(maps.Keys(o), func(a, b string) int {
		return slices.Compare(utf16.Encode([]rune(a)), utf16.Encode([]rune(b)))
	})
}

var escapes = map[rune]string{'"': `\"`, '\\': `\\`, '\b': `\b`, '\f': `\f`, '\n': `\n`, '\r': `\r`, '\t': `\t`}

func canonical(value any) string {
	parts := []string{}
	switch v := value.(type) {
	case nil:
		return "null"
	case object:
		for _, key := range sorted(v) {
			parts = append(parts, canonical(key)+":"+canonical(v[key]))
		}
		return "{" + strings.Join(parts, ",") + "}"
	case []any:
		for _, one := range v {
			parts = append(parts, canonical(one))
		}
		return "[" + strings.Join(parts, ",") + "]"
	case string:
		for _, r := range v {
			if escaped, found := escapes[r]; found {
				parts = append(parts, escaped)
			} else if r < 0x20 {
				parts = append(parts, fmt.Sprintf(`\u%04x`, r))
			} else {
				parts = append(parts, string(r))
			}
		}
		return `"` + strings.Join(parts, "") + `"`
	}
	return fmt.Sprint(value)
}
