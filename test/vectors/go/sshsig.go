package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha512"
	"encoding/binary"
	"fmt"

	"golang.org/x/crypto/ssh"
)

func sshStrings(parts ...string) (out []byte) {
	for _, part := range parts {
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(part))), part...)
	}
	return out
}

const sshsigMagic = "SSHSIG\x00\x00\x00\x01"

func sshsigHead(key []byte) []byte {
	return append([]byte(sshsigMagic), sshStrings(string(key), "kubectl-chain", "", "sha512")...)
}

func sshsigData(message string) []byte {
	sum := sha512.Sum512([]byte(message))
	return append([]byte("SSHSIG"), sshStrings("kubectl-chain", "", "sha512", string(sum[:]))...)
}

// isSigned verifies plain Ed25519, or an SSHSIG as in docs/reference/evidence.md.
func isSigned(key []byte, payloadType string, payload, sig []byte) bool {
	message := fmt.Sprintf("DSSEv1 %d %s %d %s", len(payloadType), payloadType, len(payload), payload)
	if _, isPasskey := passkeyOf(key); isPasskey || byPasskey(parse(payload)) {
		return byPasskey(parse(payload)) && text(parse(payload), "kind") == "ballot" && checkPasskey(key, message, sig) == nil
	}
	if len(key) == ed25519.PublicKeySize {
		if len(sig) == ed25519.SignatureSize {
			return ed25519.Verify(key, []byte(message), sig)
		}
		key = sshStrings("ssh-ed25519", string(key))
	}
	rest, hasHead := bytes.CutPrefix(sig, sshsigHead(key))
	public, err := ssh.ParsePublicKey(key)
	var last struct{ Signature []byte }
	var signature ssh.Signature
	if !hasHead || err != nil || ssh.Unmarshal(rest, &last) != nil || ssh.Unmarshal(last.Signature, &signature) != nil {
		return false
	}
	if len(signature.Rest) > 0 && signature.Rest[0]&1 == 0 {
		return false
	}
	return public.Verify(sshsigData(message), &signature) == nil
}
