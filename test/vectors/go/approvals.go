package main

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A verifier for docs/reference/evidence-approvals.md, without `covers` and incidents. The numbers are those of its sections.

type approval struct {
	Status    string   `json:"status"`
	Approvers []string `json:"approvers"`
}

var systemFile = regexp.MustCompile(`(?i)^\.|^(thumbs\.db|ehthumbs\.db|desktop\.ini|__macosx)$|:zone\.identifier$`)

func decoded(text string) []byte {
	raw, err := base64.StdEncoding.Strict().DecodeString(text)
	must(err == nil, "no base64")
	return raw
}

func unhex(value any) []byte {
	raw, err := hex.DecodeString(text(value))
	must(err == nil, "no hexadecimal")
	return raw
}

func payloadOf(leaf any) any {
	payload := parse(decoded(text(leaf, "tx", "payload")))
	if has(payload, "predicate") {
		return at(payload, "predicate")
	}
	return payload
}

// verify takes a bundle, a record with its approvals, or a period.
func verify(folder, trusted string) (f finding, err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("%v", problem)
		}
	}()
	if isTooNew(folder, trusted) {
		f.Outcome = "TOO_NEW"
		return f, nil
	}
	exists := func(name string) bool { _, err := os.Stat(filepath.Join(folder, name)); return err == nil }
	b := &bundle{folder: folder}
	var p included
	var records []any
	switch {
	case exists("log.jsonl"):
		must(b.open(trusted) == nil, "wrong genesis or handover")
		p, records = b.period()
		f.Outcome = "MATCH"
	case exists("record"):
		b.folder = filepath.Join(folder, "record")
		if f, err = b.verify(trusted); err != nil {
			return f, err
		}
		p, _ = b.proof("mutation.tlog-proof")
		records = []any{parse(p.leaf)}
	default:
		return b.verify(trusted)
	}
	used := map[string]bool{}
	for _, r := range records {
		name := fileOf(r)
		if name == "" {
			continue
		}
		raw, err := os.ReadFile(filepath.Join(folder, "approvals", name))
		must(err == nil, name+" is missing")
		used[name] = true
		found := b.approval(raw, r, p, trusted, strings.HasPrefix(name, "emergency"))
		if found.Status == "UNPROVEN" && f.Outcome != "RETRACTED" {
			f.Outcome = "UNPROVEN"
		}
		if exists("record") {
			f.Approval = &found
		}
	}
	files, _ := os.ReadDir(filepath.Join(folder, "approvals"))
	for _, file := range files {
		must(used[file.Name()] || systemFile.MatchString(file.Name()), "no record needs "+file.Name())
	}
	return f, nil
}

// 1
func fileOf(r any) string {
	if !has(r, "tx") {
		return ""
	}
	payload, decision := payloadOf(r), text(r, "result", "decision")
	if text(r, "result", "code") == "GOVERNANCE_BREAK_GLASS" || has(payload, "ticket") {
		return fmt.Sprintf("emergency-%d.json", number(r, "index"))
	}
	if id := number(r, "result", "proposal"); id > 0 && (decision == "ADMITTED" || decision == "DONE" && len(list(payload, "config")) > 0) {
		return fmt.Sprintf("proposal-%d.json", id)
	}
	return ""
}

// 2
func (b *bundle) period() (included, []any) {
	first, err := b.proof("first.tlog-proof")
	must(err == nil, "first.tlog-proof")
	last, err := b.proof("last.tlog-proof")
	must(err == nil && first.checkpoint == last.checkpoint, "last.tlog-proof")
	end := at(parse(last.leaf), "block")
	must(end != nil && (first.index == 0 || has(parse(first.leaf), "block")), "an end is no block")
	must(hex.EncodeToString(domain("validators", b.at(number(end, "height")+1).raw)) == text(end, "nextValidatorsHash"), "a handover is missing")
	file, _ := b.read("log.jsonl")
	file, ends := bytes.CutSuffix(file, []byte("\n"))
	lines, stack, records := bytes.Split(file, []byte("\n")), first.left, []any{}
	must(ends && first.index+int64(len(lines))-1 == last.index && bytes.Equal(lines[len(lines)-1], last.leaf), "log.jsonl ends elsewhere")
	for n, line := range lines[:len(lines)-1] {
		hash := digest([]byte{0}, line)
		for i := first.index + int64(n); i%2 == 1; i /= 2 {
			hash, stack = digest([]byte{1}, stack[len(stack)-1], hash), stack[:len(stack)-1]
		}
		stack, records = append(stack, hash), append(records, parse(line))
	}
	must(slices.EqualFunc(stack, last.left, bytes.Equal), "log.jsonl was changed")
	return last, records
}

type ballot struct {
	payload any
	index   int64
	isValid bool
}

func person(of any) string { return text(of, "org") + "/" + text(of, "member") }

// 3, 4 and 7
func (b *bundle) approval(raw []byte, r any, log included, chain string, isEmergency bool) approval {
	file, index := parse(raw), number(r, "index")
	must(canonical(file) == string(raw) && len(file.(object)) == 6, "not the form of an approval")
	leaves, order := map[int64]any{}, []int64{}
	for _, one := range list(file, "leaves") {
		p := included{leaf: decoded(text(one, "leaf")), index: number(one, "index"), size: log.size, root: log.root}
		path := [][]byte{}
		for _, sibling := range list(one, "proof") {
			path = append(path, unhex(sibling))
		}
		must(p.follow(path) && (len(order) == 0 || order[len(order)-1] < p.index), "a leaf is not in the log, or not in order")
		leaves[p.index], order = parse(p.leaf), append(order, p.index)
	}
	entries, stateLeaf, id := object{}, map[string]int64{}, number(r, "result", "proposal")
	for _, state := range list(file, "states") {
		block := at(leaves[number(state, "leaf")], "block")
		must(block != nil && number(block, "height") == number(state, "height"), "a state has no block")
		for _, entry := range list(state, "entries") {
			key := text(entry, "key")
			must(!has(entries, key), "an entry is repeated")
			entries[key], stateLeaf[key] = nil, number(state, "leaf")
			if value := valueOf(entry, text(block, "stateRoot")); value != nil {
				entries[key] = parse(value)
			}
			if isEmergency {
				fmt.Sscanf(key, "proposal/%d", &id)
			}
		}
	}
	if id == 0 {
		must(number(list(file, "states")[0], "leaf") > index, "the state is too old")
		return approval{"NOT_RATIFIED", []string{}}
	}
	key := fmt.Sprintf("proposal/%d", id)
	p := entries[key]
	terms := pick(p, "cluster config details electors executionMs id instance kind nonce openedHeight openedMs origin reason requester requirements title votingMs release reviews source")
	must(p != nil && hashOf("terms", with(terms, object{"v": 1, "chain": chain, "digests": list(entries[key+"/digests"], "digests")})) == text(p, "termsHash"), "other terms")
	unreasoned := hashOf("terms", with(terms, object{"v": 1, "chain": chain, "digests": list(entries[key+"/digests"], "digests"), "reason": ""}))
	all := []ballot{}
	for _, i := range order {
		if tx := at(leaves[i], "tx"); tx != nil {
			checkSignature(tx, list(file, "keys"))
			if payload := payloadOf(leaves[i]); text(payload, "kind") != "breakglass" {
				isEarly := text(p, "origin") == "refusal" && text(payload, "choice") != "approve" && text(payload, "termsHash") == unreasoned
				must(text(payload, "kind") == "ballot" && text(leaves[i], "result", "decision") == "DONE" && number(payload, "proposal") == id && (isEarly || text(payload, "termsHash") == text(p, "termsHash")), "a foreign ballot")
				all = append(all, ballot{payload, i, false})
			}
		}
	}
	state, isChange := text(p, "state"), text(p, "kind") == "change"
	if isChange || text(list(p, "config")[0], "type") == "access-grant" {
		ofPolicies := slices.DeleteFunc(slices.Clone(list(p, "requirements")), func(one any) bool {
			return slices.Contains([]string{"access:second-person", "brake:pass"}, text(one, "policy"))
		})
		must(len(list(file, "policies")) == len(ofPolicies), "a policy is missing")
		for i, policy := range list(file, "policies") {
			asked, fields := list(p, "requirements")[i], "approvals approvers committee requiredOrgs veto excludeAuthor reason passkeys"
			must(at(asked, "team") == at(policy, "spec", "owner"), "another owner")
			must(has(asked, "signedAuthor") == (at(policy, "spec", "require", "signedAuthor") == true), "another policy")
			must(hashOf("policy", policy) == text(asked, "policyDigest") && equal(pick(asked, fields), pick(at(policy, "spec", "require"), fields)), "another policy")
		}
	}
	hasUnused := text(p, "unused") == "READY" && number(p, "executed")+number(p, "uncertain") < number(p, "changeCount")
	must(stateLeaf[key] > index || state != "OPEN" && (state != "APPROVED" || isChange && len(list(p, "reserved")) == 0 && !hasUnused), "the state is too old")
	then := []ballot{}
	for _, vote := range list(p, "votes") {
		own := slices.DeleteFunc(slices.Clone(all), func(one ballot) bool { return person(one.payload) != person(vote) || one.index > number(vote, "leaf") })
		must(len(own) > 0 && own[len(own)-1].index == number(vote, "leaf"), "a ballot is missing")
		must(has(vote, "passkey") == byPasskey(own[len(own)-1].payload), "a vote has the wrong mark")
		if next := slices.IndexFunc(own, func(one ballot) bool { return isChange && one.index > index }); next < 0 {
			then = append(then, ballot{own[len(own)-1].payload, number(vote, "leaf"), !has(vote, "frozen")})
		} else if next > 0 && number(own[next].payload, "sequence") == number(own[next-1].payload, "sequence")+1 {
			then = append(then, own[next-1])
		}
	}
	slices.SortFunc(then, func(x, y ballot) int { return int(x.index - y.index) })
	if isEmergency {
		uses := append(list(r, "result", "witnesses"), at(r, "index"))
		must(state == "EXECUTED" && slices.ContainsFunc(list(p, "config"), func(c any) bool {
			return text(c, "type") == "breakglass-ratify" && slices.ContainsFunc(list(c, "uses"), func(use any) bool { return slices.Contains(uses, use) })
		}), "no ratification of this record")
	} else if !isChange && state != "APPROVED" && state != "EXECUTED" {
		return approval{"NOT_APPROVED", []string{}}
	}
	k := func(org any) int64 {
		for _, one := range list(p, "thresholds") {
			if at(one, "org") == org {
				return number(one, "votesRequired")
			}
		}
		for _, one := range b.genesis.Orgs {
			if one.Name == org {
				return one.VotesRequired
			}
		}
		hasVoted := slices.ContainsFunc(all, func(one ballot) bool { return at(one.payload, "org") == org })
		must(!hasVoted || stateLeaf["org/"+text(org)] >= stateLeaf[key], "an organisation is missing")
		return max(1, number(entries["org/"+text(org)], "votesRequired"))
	}
	valid := slices.DeleteFunc(slices.Clone(then), func(one ballot) bool { return !one.isValid })
	signers := slices.DeleteFunc(slices.Clone(list(p, "claims")), func(one any) bool { return has(one, "frozen") })
	found := approval{"APPROVED", count(p, valid, signers, k, "members")}
	if found.Approvers == nil {
		found = approval{"APPROVED_THEN", count(p, then, list(p, "claims"), k, "members")}
	}
	if found.Approvers == nil {
		found = approval{"APPROVED_THEN", count(p, then, list(p, "claims"), k, "members", "former")}
	}
	if found.Approvers == nil || exceedsCap(p, then) {
		return approval{"UNPROVEN", []string{}}
	} else if isEmergency {
		found.Status = "RATIFIED"
	}
	return found
}

func checkSignature(tx any, keys []any) {
	signature, kind, payload := list(tx, "signatures")[0], text(tx, "payloadType"), decoded(text(tx, "payload"))
	must(slices.ContainsFunc(keys, func(key any) bool {
		return hex.EncodeToString(digest(unhex(key))) == text(signature, "keyid") && isSigned(unhex(key), kind, payload, decoded(text(signature, "sig")))
	}), "no key has signed a ballot")
}

// choice takes ballots from the newest back.
func choice(ballots []any, k int64) string {
	counts := map[string]int64{}
	for _, one := range ballots {
		if counts[text(one, "choice")]++; counts[text(one, "choice")] >= k {
			return text(one, "choice")
		}
	}
	return ""
}

// 5: the approvers, or nil.
func count(p any, ballots []ballot, signers []any, k func(any) int64, rosterFields ...string) []string {
	authors, electors := append([]any{at(p, "requester")}, list(p, "claims")...), list(p, "electors")
	among := func(people []any, one any) bool {
		return slices.ContainsFunc(people, func(other any) bool { return person(other) == person(one) })
	}
	isAuthors := func(org any) bool {
		return slices.ContainsFunc(authors, func(one any) bool { return at(one, "org") == org })
	}
	committee, counted := peopleOf(p, []any{":committee"}, rosterFields), []any{}
	for _, r := range list(p, "requirements") {
		speaks := func(one any) bool { return !has(r, "committee") || slices.Contains(committee, any(person(one))) }
		of := func(org any) (own []any) {
			for _, one := range slices.Backward(ballots) {
				if at(one.payload, "org") == org && speaks(one.payload) {
					own = append(own, one.payload)
				}
			}
			return own
		}
		voters := int64(0)
		if len(electors) == 1 && has(r, "committee") {
			voters = int64(len(committee))
		} else if len(electors) == 1 && has(p, "thresholds") {
			voters = number(list(p, "thresholds")[0], "voters")
		}
		consenting := slices.DeleteFunc(slices.Clone(signers), func(one any) bool { return has(one, "nonVoting") || !speaks(one) })
		exclusion, approvals, left := text(r, "excludeAuthor"), int64(0), map[any][]any{}
		if len(electors) == 1 && exclusion == "org" && has(r, "approvers") {
			exclusion = "person"
		}
		if len(electors) == 1 && (exclusion != "person" || voters <= 1) {
			exclusion = "none"
		}
		isSole := len(electors) == 1 && exclusion == "person" && number(r, "approvals") > 0
		for _, org := range electors {
			if number(r, "approvals") == 0 || slices.Contains(list(r, "excludedOrgs"), org) || exclusion == "org" && isAuthors(org) {
				continue
			}
			needed := k(org)
			if isSole {
				needed = max(1, min(needed, voters-int64(len(consenting))))
			}
			left[org] = slices.DeleteFunc(of(org), func(one any) bool { return exclusion == "person" && among(authors, one) })
			if choice(left[org], needed) == "approve" {
				approvals, counted = approvals+1, append(counted, left[org]...)
			}
		}
		named := func(org any) []any {
			if !has(p, "thresholds") {
				return left[org]
			}
			own := of(org)
			for _, signer := range consenting {
				if at(signer, "org") == org && !among(own, signer) {
					own = append(own, object{"choice": "approve"})
				}
			}
			return own
		}
		for _, org := range list(r, "requiredOrgs") {
			if counted = append(counted, of(org)...); choice(named(org), k(org)) != "approve" && (has(p, "thresholds") || !isAuthors(org)) {
				return nil
			}
		}
		objects := func(one any) bool {
			return text(one, "choice") == "reject" && strings.TrimSpace(text(one, "reason")) != ""
		}
		isVetoed := slices.ContainsFunc(list(r, "veto"), func(org any) bool {
			return choice(named(org), k(org)) == "reject" && slices.ContainsFunc(named(org), objects)
		})
		if has(r, "approvers") {
			exclusion = text(r, "excludeAuthor")
		}
		seats := [][]string{}
		for _, group := range list(r, "approvers") {
			names := slices.Concat(list(group, "teams"), list(group, "members"))
			if has(group, "author") {
				names = append(names, ":author")
			}
			people, candidates := peopleOf(p, names, rosterFields), []string{}
			for _, one := range ballots {
				vote := one.payload
				isExcluded := exclusion != "none" && among(authors, vote) || exclusion == "org" && len(electors) > 1 && isAuthors(at(vote, "org"))
				if text(vote, "choice") == "approve" && !isExcluded && slices.Contains(people, any(person(vote))) {
					candidates, counted = append(candidates, person(vote)), append(counted, vote)
				}
			}
			for range number(group, "count") {
				seats = append(seats, candidates)
			}
		}
		if !canFill(seats, nil) {
			return nil
		}
		needsSigner := has(r, "signedAuthor") || exclusion != "none" && at(p, "requester", "org") == nil
		if isSole && voters <= k(electors[0]) && at(p, "requester", "member") != nil && len(consenting) == 0 && !among(signers, at(p, "requester")) {
			return nil
		}
		if approvals < number(r, "approvals") || isVetoed || needsSigner && len(signers) == 0 {
			return nil
		}
	}
	approvers := []string{}
	for _, one := range ballots {
		if text(one.payload, "choice") == "approve" && among(counted, one.payload) {
			approvers = append(approvers, person(one.payload))
		}
	}
	return approvers
}

func peopleOf(p any, names []any, rosterFields []string) (people []any) {
	for _, entry := range list(p, "roster") {
		if slices.Contains(names, at(entry, "name")) {
			for _, field := range rosterFields {
				people = append(people, list(entry, field)...)
			}
		}
	}
	return people
}

// canFill tries every way to give each seat to a different one of its candidates.
func canFill(seats [][]string, taken []string) bool {
	return len(seats) == 0 || slices.ContainsFunc(seats[0], func(one string) bool {
		return !slices.Contains(taken, one) && canFill(seats[1:], append(taken, one))
	})
}
