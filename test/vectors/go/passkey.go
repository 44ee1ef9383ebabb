package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"encoding/base64"
	"errors"
	"math/big"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
)

// A verifier for "Signatures of passkeys" in docs/reference/evidence.md. It makes the checks that ssh-keygen leaves out.

const (
	passkeyType      = "sk-ecdsa-sha2-nistp256@openssh.com"
	userPresent      = 0x01
	userVerified     = 0x04
	attestedData     = 0x40
	extensionsFollow = 0x80
)

type passkey struct {
	Type, Curve string
	Point       []byte
	Host        string
}

func passkeyOf(key []byte) (p passkey, ok bool) {
	ok = ssh.Unmarshal(key, &p) == nil
	return p, ok && p.Type == passkeyType && p.Curve == "nistp256" && !strings.HasPrefix(p.Host, "ssh:")
}

// keyIn returns the public key that an SSHSIG contains.
func keyIn(sig []byte) []byte {
	var head struct {
		Key  []byte
		Rest []byte `ssh:"rest"`
	}
	if ssh.Unmarshal(bytes.TrimPrefix(sig, []byte(sshsigMagic)), &head) != nil {
		return nil
	}
	return head.Key
}

func checkPasskey(key []byte, message string, sig []byte) error {
	p, isPasskey := passkeyOf(key)
	public, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), p.Point)
	if !isPasskey || err != nil {
		return errors.New("no passkey")
	}
	var outer struct{ Signature []byte }
	var a struct {
		Type                           string
		Value                          []byte
		Flags                          uint8
		Counter                        uint32
		Origin, ClientData, Extensions string
	}
	var scalars struct{ R, S *big.Int }
	rest, hasHead := bytes.CutPrefix(sig, sshsigHead(key))
	if !hasHead || ssh.Unmarshal(rest, &outer) != nil || ssh.Unmarshal(outer.Signature, &a) != nil || ssh.Unmarshal(a.Value, &scalars) != nil {
		return errors.New("another encoding")
	}
	if a.Type != "webauthn-"+passkeyType || a.Extensions != "" || !bytes.Equal(ssh.Marshal(scalars), a.Value) {
		return errors.New("another encoding")
	}
	if scalars.S.Cmp(new(big.Int).Rsh(elliptic.P256().Params().N, 1)) > 0 {
		return errors.New("a high s")
	}
	if a.Flags&(userPresent|userVerified|attestedData|extensionsFollow) != userPresent|userVerified {
		return errors.New("other flags")
	}
	if !isOriginOf(p.Host, a.Origin) {
		return errors.New("another origin")
	}
	challenge := base64.RawURLEncoding.EncodeToString(sshsigData(message))
	if !strings.HasPrefix(a.ClientData, `{"type":"webauthn.get","challenge":"`+challenge+`","origin":"`+a.Origin+`"`) {
		return errors.New("other client data")
	}
	if strings.Contains(a.ClientData, `"crossOrigin":true`) {
		return errors.New("in a frame")
	}
	fido := ssh.Marshal(struct {
		Flags   uint8
		Counter uint32
	}{a.Flags, a.Counter})
	if !ecdsa.Verify(public, digest(digest([]byte(p.Host)), fido, digest([]byte(a.ClientData))), scalars.R, scalars.S) {
		return errors.New("an invalid signature")
	}
	return nil
}

// isOriginOf accepts any port, because a passkey is bound only to its host.
func isOriginOf(host, spelt string) bool {
	origin := strings.Replace(spelt, `:\/\/`, "://", 1)
	parsed, err := url.Parse(origin)
	if err != nil || parsed.Hostname() != host || origin != parsed.Scheme+"://"+parsed.Host {
		return false
	}
	return parsed.Scheme == "https" || parsed.Scheme == "http" && (host == "localhost" || strings.HasSuffix(host, ".localhost"))
}

func byPasskey(payload any) bool { return text(payload, "alg") == "passkey" }

// exceedsCap follows "Passkeys" in docs/reference/evidence-approvals.md.
func exceedsCap(p any, ballots []ballot) bool {
	caps := []int64{}
	for _, r := range list(p, "requirements") {
		caps = append(caps, number(r, "passkeys"))
	}
	mayUse := text(p, "kind") == "change" || text(list(p, "config")[0], "type") == "access-grant"
	if !mayUse || len(caps) == 0 || slices.Min(caps) == 0 {
		return slices.ContainsFunc(ballots, func(one ballot) bool { return byPasskey(one.payload) })
	}
	approvals := int64(0)
	for _, one := range ballots {
		if one.isValid && byPasskey(one.payload) && text(one.payload, "choice") == "approve" {
			approvals++
		}
	}
	return approvals > slices.Min(caps)
}
