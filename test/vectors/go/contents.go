package main

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// A verifier for sections 1 to 4 of docs/reference/evidence-contents.md. The numbers are those of its sections.

// forms are the rules with which each normal form, or a further part, began.
var forms = []int64{3, 7, 10, 11}

func oneOf(value, words string) bool { return slices.Contains(strings.Fields(words), value) }

func commit(body any, part string, value any) string {
	return hex.EncodeToString(domain("commitment", unhex(at(body, "salts", part)), []byte(canonical(value))))
}

// 3: whether the commitment has exactly the parts and marks that these rules derive from the body.
func followsRules(body, attestation any, rules int64) bool {
	change, attributes, commitment := at(body, "change"), at(attestation, "attributes"), at(attestation, "commitment")
	f := form{text(attributes, "group") + "/" + text(attributes, "resource"), rules}
	derived, parts := object{}, object{}
	if rules >= 3 && f.hasResult(change, attributes) {
		var ignored []any
		if rules >= 7 {
			ignored = list(commitment, "ignored")
		}
		derived, parts = f.marks(at(change, "old"), at(change, "new"), ignored), f.parts(at(change, "old"), at(change, "new"), ignored)
	}
	for part, value := range parts {
		derived[part] = commit(body, part, value)
	}
	return len(mapAt(body, "salts")) == len(parts)+2 && equal(derived, pick(commitment, "result exact next base delta undo rolloutUndo replicas restart passing ignored"))
}

func checkContent(body, attestation any) {
	change, attributes, commitment := at(body, "change"), at(attestation, "attributes"), at(attestation, "commitment")
	must(equal(pick(change, "operation options"), pick(attributes, "operation options")), "another operation")
	// 1
	operation, strict := text(attributes, "operation"), clone(change)
	if number(body, "v") == 2 {
		status := jsonAt(change, "old", "status")
		must(status != "" && (operation == "DELETE" || status == jsonAt(change, "new", "status")), "version 2 without an unchanged status")
		delete(mapAt(strict, "old"), "status")
		delete(mapAt(strict, "new"), "status")
	}
	parts, rest := object{"strict": strict, "diff": strict}, pick(change, "v operation options unknown")
	if operation == "DELETE" {
		parts["diff"] = rest
	} else if operation == "UPDATE" {
		parts["diff"] = with(rest, object{"changes": difference(at(change, "old"), at(change, "new"), nil)})
	}
	for part, value := range parts {
		must(commit(body, part, value) == text(commitment, part), "commitment "+part)
	}
	// 2 and 3
	if has(commitment, "result") {
		must(slices.ContainsFunc(forms, func(rules int64) bool { return followsRules(body, attestation, rules) }), "commitment result")
	} else {
		must(len(mapAt(body, "salts")) == len(parts), "other parts")
	}
	// 4
	digests := object{}
	for binding := range pick(commitment, "strict diff result") {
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
			if operation == "DELETE" && has(attributes, "gracePeriod") {
				fields["gracePeriod"] = at(attributes, "gracePeriod", "asked")
			}
		} else {
			if fields = with(fields, pick(attributes, "operation options subresource uid version")); oneOf(operation, "CREATE CONNECT") {
				fields["uid"] = ""
			}
			if name := text(attributes, "name"); at(attributes, "generatedName") == true {
				fields["generatedName"], fields["name"] = true, name[:len(name)-5]+"*****"
			}
		}
		digests[binding] = hashOf("digest", fields)
	}
	must(equal(digests, pick(at(attestation, "digest"), "strict diff result")), "another digest")
}

// verifyContents takes examples as in test/vectors/evidence/contents.json. One that states its `rules` must follow exactly these.
func verifyContents(examples []any) {
	for _, example := range examples {
		func() {
			defer func() { fmt.Printf("%s: %v\n", text(example, "name"), recover()) }()
			checkContent(at(example, "body"), at(example, "attestation"))
			if rules := number(example, "rules"); rules > 0 {
				must(rules <= rulesNewest, "too new")
				must(followsRules(at(example, "body"), at(example, "attestation"), rules), "other rules")
			}
		}()
	}
}
