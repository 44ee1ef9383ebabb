package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha512"
	"encoding/binary"

	"golang.org/x/crypto/ssh"
)

func sshStrings(parts ...string) (out []byte) {
	for _, part := range parts {
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(part))), part...)
	}
	return out
}

// isSigned verifies plain Ed25519, or an SSHSIG as in docs/reference/evidence.md.
func isSigned(key []byte, message string, sig []byte) bool {
	if len(key) == ed25519.PublicKeySize {
		if len(sig) == ed25519.SignatureSize {
			return ed25519.Verify(key, []byte(message), sig)
		}
		key = sshStrings("ssh-ed25519", string(key))
	}
	head := append([]byte("SSHSIG\x00\x00\x00\x01"), sshStrings(string(key), "kubectl-chain", "", "sha512")...)
	rest, hasHead := bytes.CutPrefix(sig, head)
	public, err := ssh.ParsePublicKey(key)
	var last struct{ Signature []byte }
	var signature ssh.Signature
	if !hasHead || err != nil || ssh.Unmarshal(rest, &last) != nil || ssh.Unmarshal(last.Signature, &signature) != nil {
		return false
	}
	if len(signature.Rest) > 0 && signature.Rest[0]&1 == 0 {
		return false
	}
	sum := sha512.Sum512([]byte(message))
	data := append([]byte("SSHSIG"), sshStrings("kubectl-chain", "", "sha512", string(sum[:]))...)
	return public.Verify(data, &signature) == nil
}
