package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// A verifier for bundles of `kubectl chain export`, written from docs/reference/evidence.md alone. The numbers are those of its sections.

type validator struct {
	ID            string `json:"id"`
	CheckpointKey string `json:"checkpointKey"`
	TxKey         string `json:"txKey"`
}

type organisation struct {
	Name          string `json:"name"`
	VotesRequired int64  `json:"votesRequired"`
	Members       []struct {
		Name string `json:"name"`
		Key  string `json:"key"`
	} `json:"members"`
}

type set struct {
	from       int64
	raw        json.RawMessage
	validators []validator
}

type changes struct {
	Put     []json.RawMessage `json:"put"`
	Removed []string          `json:"removed"`
}

// after returns the list that these changes make of a set.
func (c *changes) after(before set) json.RawMessage {
	var entries []json.RawMessage
	must(json.Unmarshal(before.raw, &entries) == nil, "no list of validators")
	idOf := func(entry json.RawMessage) string { return text(parse(entry), "id") }
	for _, entry := range c.Put {
		if i := slices.IndexFunc(entries, func(other json.RawMessage) bool { return idOf(other) == idOf(entry) }); i >= 0 {
			entries[i] = entry
		} else {
			entries = append(entries, entry)
		}
	}
	var kept [][]byte
	for _, entry := range entries {
		if !slices.Contains(c.Removed, idOf(entry)) {
			kept = append(kept, entry)
		}
	}
	return slices.Concat([]byte("["), bytes.Join(kept, []byte(",")), []byte("]"))
}

type blockEnd struct {
	Block *struct {
		Height             int64           `json:"height"`
		TimeMs             int64           `json:"timeMs"`
		StateRoot          string          `json:"stateRoot"`
		NextValidatorsHash string          `json:"nextValidatorsHash"`
		NextValidators     json.RawMessage `json:"nextValidators"`
		ValidatorChanges   *changes        `json:"validatorChanges"`
	} `json:"block"`
}

type record struct {
	Height int64 `json:"height"`
	Index  int64 `json:"index"`
	Result struct {
		Decision string `json:"decision"`
	} `json:"result"`
	Tx json.RawMessage `json:"tx"`
}

type envelope struct {
	Payload     []byte `json:"payload"`
	PayloadType string `json:"payloadType"`
	Signatures  []struct {
		KeyID string `json:"keyid"`
		Sig   []byte `json:"sig"`
	} `json:"signatures"`
}

type signer struct {
	Node   string `json:"node"`
	Org    string `json:"org"`
	Member string `json:"member"`
}

// Records without a predicate have its fields themselves.
type statement struct {
	signer
	PredicateType string `json:"predicateType"`
	Subject       []struct {
		Name   string            `json:"name"`
		Digest map[string]string `json:"digest"`
	} `json:"subject"`
	Predicate struct {
		signer
		Attestation struct {
			BodyHash string `json:"bodyHash"`
		} `json:"attestation"`
	} `json:"predicate"`
}

// finding is what a bundle proves. The last fields are the values of the page's example.
type finding struct {
	Outcome   string    `json:"outcome"`
	Reason    string    `json:"reason,omitempty"`
	Approval  *approval `json:"approval,omitempty"`
	Index     int64     `json:"index"`
	Decision  string    `json:"decision,omitempty"`
	Subject   string    `json:"subject,omitempty"`
	TimeMs    int64     `json:"timeMs"`
	Origin    string    `json:"origin,omitempty"`
	KeyID     string    `json:"keyId,omitempty"`
	LeafHash  string    `json:"leafHash,omitempty"`
	Root      string    `json:"root,omitempty"`
	StateRoot string    `json:"stateRoot,omitempty"`
	Signer    string    `json:"signer,omitempty"`
}

func domain(what string, parts ...[]byte) []byte {
	return digest(append([][]byte{[]byte("kubectl-chain/" + what + "/v1\x00")}, parts...)...)
}

func digest(parts ...[]byte) []byte {
	sum := sha256.Sum256(bytes.Join(parts, nil))
	return sum[:]
}

type bundle struct {
	folder  string
	origin  string
	genesis struct {
		ChainName  string          `json:"chainName"`
		Validators json.RawMessage `json:"validators"`
		Orgs       []organisation  `json:"orgs"`
	}
	sets []set
}

func (b *bundle) read(name string) ([]byte, error) { return os.ReadFile(filepath.Join(b.folder, name)) }

const rulesNewest = 12

// isTooNew follows "How the format grows".
func isTooNew(folder, trusted string) bool {
	if _, err := os.Stat(filepath.Join(folder, "record")); err == nil {
		folder = filepath.Join(folder, "record")
	}
	b := &bundle{folder: folder}
	if b.open(trusted) != nil {
		return false
	}
	for _, name := range []string{"last.tlog-proof", "block.tlog-proof", "state.tlog-proof"} {
		if _, err := b.read(name); err == nil {
			p, err := b.proof(name)
			return err == nil && number(parse(p.leaf), "block", "appVersion") > rulesNewest
		}
	}
	return false
}

// 1 and 3
func (b *bundle) open(trusted string) error {
	file, err := b.read("genesis.json")
	if err != nil {
		return err
	}
	if hex.EncodeToString(domain("genesis", file)) != trusted {
		return errors.New("genesis.json: another chain")
	}
	if err := json.Unmarshal(file, &b.genesis); err != nil {
		return err
	}
	b.origin = "kubectl-chain.dev/" + b.genesis.ChainName + "/" + trusted[:16]
	if err := b.add(1, b.genesis.Validators); err != nil {
		return err
	}
	for n := 1; ; n++ {
		name := fmt.Sprintf("handover-%d.tlog-proof", n)
		if _, err := b.read(name); err != nil {
			break
		}
		p, err := b.proof(name)
		if err != nil {
			return err
		}
		end := blockEnd{}
		if err := json.Unmarshal(p.leaf, &end); err != nil || end.Block == nil || p.index != p.size-1 || end.Block.Height < b.sets[n-1].from {
			return fmt.Errorf("%s: no change of the validators", name)
		}
		next := end.Block.NextValidators
		if next == nil && end.Block.ValidatorChanges != nil {
			next = end.Block.ValidatorChanges.after(b.sets[n-1])
		}
		if hex.EncodeToString(domain("validators", next)) != end.Block.NextValidatorsHash {
			return fmt.Errorf("%s: no change of the validators", name)
		}
		if err := b.add(end.Block.Height+1, next); err != nil {
			return err
		}
	}
	return nil
}

func (b *bundle) verify(trusted string) (finding, error) {
	if err := b.open(trusted); err != nil {
		return finding{}, err
	}
	f := finding{Index: -1, Origin: b.origin}
	last := b.sets[len(b.sets)-1]
	key, _ := hex.DecodeString(last.validators[0].CheckpointKey)
	f.KeyID = hex.EncodeToString(keyID(b.origin+"/"+last.validators[0].ID, key))
	// 6
	state, err := b.proof("state.tlog-proof")
	if err != nil {
		return f, err
	}
	f.Root = hex.EncodeToString(state.root)
	entries, end, err := b.state(state)
	if err != nil {
		return f, err
	}
	f.StateRoot = end.Block.StateRoot
	if _, err := b.read("mutation.tlog-proof"); err != nil {
		for key, value := range entries {
			if value != nil || len(entries) != 1 || !strings.HasPrefix(key, "file/") {
				return f, fmt.Errorf("mutation.tlog-proof: missing, and %s does not prove that there is none", key)
			}
		}
		f.Outcome, f.TimeMs = "NOT_LOGGED", end.Block.TimeMs
		return f, nil
	}
	return f, b.record(&f, state.checkpoint, entries)
}

func (b *bundle) add(from int64, raw json.RawMessage) error {
	s := set{from: from, raw: raw}
	if err := json.Unmarshal(raw, &s.validators); err != nil {
		return err
	}
	b.sets = append(b.sets, s)
	return nil
}

func (b *bundle) at(height int64) set {
	found := b.sets[0]
	for _, s := range b.sets {
		if s.from <= height {
			found = s
		}
	}
	return found
}

type included struct {
	leaf, root  []byte
	index, size int64
	checkpoint  string
	left        [][]byte
}

// 2
func (b *bundle) proof(name string) (included, error) {
	p := included{}
	refuse := func(what string) (included, error) { return p, fmt.Errorf("%s: %s", name, what) }
	file, err := b.read(name)
	if err != nil {
		return p, err
	}
	head, checkpoint, found := strings.Cut(string(file), "\n\n")
	lines := strings.Split(head, "\n")
	if !found || len(lines) < 3 || lines[0] != "c2sp.org/tlog-proof@v1" {
		return refuse("no proof file")
	}
	p.checkpoint = checkpoint
	if p.leaf, err = base64.StdEncoding.Strict().DecodeString(strings.TrimPrefix(lines[1], "extra ")); err != nil {
		return refuse("no leaf")
	}
	if p.index, err = strconv.ParseInt(strings.TrimPrefix(lines[2], "index "), 10, 64); err != nil {
		return refuse("no index")
	}
	text, signatures, found := strings.Cut(checkpoint, "\n\n")
	tree := strings.Split(text, "\n")
	if !found || len(tree) != 3 || tree[0] != b.origin {
		return refuse("no checkpoint of this log")
	}
	if p.size, err = strconv.ParseInt(tree[1], 10, 64); err != nil {
		return refuse("no size")
	}
	if p.root, err = base64.StdEncoding.Strict().DecodeString(tree[2]); err != nil {
		return refuse("no root")
	}
	if err := b.signed(text+"\n", strings.Split(strings.TrimSuffix(signatures, "\n"), "\n")); err != nil {
		return refuse(err.Error())
	}
	path := [][]byte{}
	for _, line := range lines[3:] {
		path = append(path, decoded(line))
	}
	if !p.follow(path) {
		return refuse("the path leads to another root")
	}
	return p, nil
}

// follow says whether the path leads to the root, and notes its left siblings.
func (p *included) follow(path [][]byte) bool {
	hash, i, last := digest([]byte{0}, p.leaf), p.index, p.size-1
	for _, sibling := range path {
		if last == 0 {
			return false
		}
		if i%2 == 1 || i == last {
			hash, p.left = digest([]byte{1}, sibling, hash), append([][]byte{sibling}, p.left...)
			for i%2 == 0 && i != 0 {
				i, last = i/2, last/2
			}
		} else {
			hash = digest([]byte{1}, hash, sibling)
		}
		i, last = i/2, last/2
	}
	return p.index >= 0 && p.index < p.size && last == 0 && bytes.Equal(hash, p.root)
}

func keyID(name string, key []byte) []byte { return digest([]byte(name+"\n\x04"), key)[:4] }

// signed wants one valid line of each validator of a quorum of the newest set.
func (b *bundle) signed(text string, lines []string) error {
	validators := b.sets[len(b.sets)-1].validators
	signers := map[string]bool{}
	for _, line := range lines {
		parts := strings.Split(line, " ")
		if len(parts) != 3 || parts[0] != "—" {
			return errors.New("no signature line")
		}
		raw, err := base64.StdEncoding.Strict().DecodeString(parts[2])
		if err != nil || len(raw) != 4+8+64 {
			return errors.New("no signature")
		}
		for _, v := range validators {
			key, err := hex.DecodeString(v.CheckpointKey)
			if err != nil || parts[1] != b.origin+"/"+v.ID || !bytes.Equal(raw[:4], keyID(parts[1], key)) {
				continue
			}
			message := fmt.Sprintf("cosignature/v1\ntime %d\n%s", binary.BigEndian.Uint64(raw[4:12]), text)
			if ed25519.Verify(key, []byte(message), raw[12:]) {
				signers[v.ID] = true
			}
		}
	}
	if quorum := 2*len(validators)/3 + 1; len(signers) != quorum || len(lines) != quorum {
		return fmt.Errorf("%d of %d signatures are valid, not %d", len(signers), len(lines), quorum)
	}
	return nil
}

// 6
func (b *bundle) state(p included) (map[string][]byte, blockEnd, error) {
	end := blockEnd{}
	file, err := b.read("state.json")
	if err != nil {
		return nil, end, err
	}
	var state struct {
		Leaf, Height int64
	}
	if err := json.Unmarshal(file, &state); err != nil {
		return nil, end, err
	}
	if err := json.Unmarshal(p.leaf, &end); err != nil || end.Block == nil || state.Leaf != p.index || state.Height != end.Block.Height {
		return nil, end, errors.New("state.json: not of the block in state.tlog-proof")
	}
	if hex.EncodeToString(domain("validators", b.at(end.Block.Height+1).raw)) != end.Block.NextValidatorsHash {
		return nil, end, errors.New("a handover is missing")
	}
	values := map[string][]byte{}
	for _, entry := range list(parse(file), "entries") {
		_, isRepeated := values[text(entry, "key")]
		must(!isRepeated, "state.json: an entry is repeated")
		values[text(entry, "key")] = valueOf(entry, end.Block.StateRoot)
	}
	return values, end, nil
}

// valueOf returns nil for an entry that does not exist.
func valueOf(entry any, root string) (found []byte) {
	bucket, siblings, hash := decoded(text(entry, "proof", "bucket")), list(entry, "proof", "siblings"), make([]byte, 32)
	if len(bucket) > 0 {
		hash = domain("state-bucket", bucket)
	}
	place := binary.BigEndian.Uint16(digest([]byte(text(entry, "key"))))
	for _, sibling := range siblings {
		if place%2 == 0 {
			hash = domain("state-node", hash, unhex(sibling))
		} else {
			hash = domain("state-node", unhex(sibling), hash)
		}
		place /= 2
	}
	must(len(siblings) == 16 && hex.EncodeToString(hash) == root, "another state")
	for rest := bucket; len(rest) > 0; {
		key := rest[2 : 2+binary.BigEndian.Uint16(rest)]
		rest = rest[2+len(key):]
		value := rest[4 : 4+binary.BigEndian.Uint32(rest)]
		rest = rest[4+len(value):]
		if string(key) == text(entry, "key") {
			found = value
		}
	}
	return found
}

// 4 and 5
func (b *bundle) record(f *finding, checkpoint string, entries map[string][]byte) error {
	p, err := b.proof("mutation.tlog-proof")
	if err != nil {
		return err
	}
	block, err := b.proof("block.tlog-proof")
	if err != nil {
		return err
	}
	if p.checkpoint != checkpoint || block.checkpoint != checkpoint {
		return errors.New("the proofs have several checkpoints")
	}
	r, end := record{}, blockEnd{}
	if err := errors.Join(json.Unmarshal(p.leaf, &r), json.Unmarshal(block.leaf, &end)); err != nil {
		return err
	}
	if end.Block == nil || r.Index != p.index || r.Height != end.Block.Height {
		return errors.New("block.tlog-proof: not the block of the record")
	}
	f.Index, f.Decision, f.TimeMs, f.LeafHash = r.Index, r.Result.Decision, end.Block.TimeMs, hex.EncodeToString(digest([]byte{0}, p.leaf))
	signed, err := b.read("statement.json")
	if err != nil || !bytes.Equal(signed, r.Tx) {
		return errors.New("statement.json: not that of the record")
	}
	e, s := envelope{}, statement{}
	if err := json.Unmarshal(signed, &e); err != nil {
		return err
	}
	if err := json.Unmarshal(e.Payload, &s); err != nil || len(e.Signatures) != 1 {
		return errors.New("statement.json: no statement")
	}
	if len(s.Subject) == 1 {
		f.Subject = s.Subject[0].Name
	}
	by := s.Predicate.signer
	if s.PredicateType == "" {
		by = s.signer
	}
	f.Signer, err = b.signer(e, by, r.Height, entries)
	if err != nil {
		return err
	}
	f.Outcome = "MATCH"
	want := s.Predicate.Attestation.BodyHash
	own := "org/" + by.Org
	if want != "" {
		own = "tombstone/" + want
	} else if by.Org == "" {
		own = "meta"
	}
	if _, ok := entries[own]; !ok {
		return fmt.Errorf("state.json: %s is missing", own)
	}
	amendment := entries[fmt.Sprintf("amendment/%d", r.Index)]
	if amendment != nil && at(parse(amendment), "action") == "retract" {
		defer func() { f.Outcome = "RETRACTED" }()
	}
	if want == "" {
		return nil
	}
	body, err := b.read("body.json")
	switch {
	case err == nil && hex.EncodeToString(digest(body)) != want:
		return errors.New("body.json: not that of the record")
	case entries["tombstone/"+want] != nil:
		f.Outcome = "BODY_ERASED"
	case err != nil:
		f.Outcome = "BODY_UNAVAILABLE"
	}
	if err == nil {
		checkContent(parse(body), at(parse(e.Payload), "predicate", "attestation"))
	}
	return nil
}

// signer verifies the signature with the key of the node or member, and returns the key.
func (b *bundle) signer(e envelope, by signer, height int64, entries map[string][]byte) (string, error) {
	keys := []string{}
	for _, v := range b.at(height).validators {
		if v.ID == by.Node {
			keys = append(keys, v.TxKey)
		}
	}
	orgs := b.genesis.Orgs
	if value := entries["org/"+by.Org]; value != nil {
		now := organisation{}
		if err := json.Unmarshal(value, &now); err != nil {
			return "", err
		}
		orgs = append(orgs, now)
	}
	for _, org := range orgs {
		for _, m := range org.Members {
			if org.Name == by.Org && m.Name == by.Member {
				keys = append(keys, m.Key)
			}
		}
	}
	if byPasskey(parse(e.Payload)) {
		key := keyIn(e.Signatures[0].Sig)
		must(hex.EncodeToString(digest(key)) == e.Signatures[0].KeyID, "statement.json: another passkey")
		keys = append(keys, hex.EncodeToString(key))
	}
	for _, text := range keys {
		key, err := hex.DecodeString(text)
		if err != nil || hex.EncodeToString(digest(key)) != e.Signatures[0].KeyID {
			continue
		}
		if !isSigned(key, e.PayloadType, e.Payload, e.Signatures[0].Sig) {
			return "", errors.New("statement.json: the signature is invalid")
		}
		return text, nil
	}
	return "", nil
}
