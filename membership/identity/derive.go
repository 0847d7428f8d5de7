package identity

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
)

// SignatureSize is the length of what [Identity.Sign] returns.
const SignatureSize = ed25519.PublicKeySize + ed25519.SignatureSize

// DeriveSecret returns 32 bytes that depend on the authority's key and on purpose. Every
// member that holds the key gets the same, and so does a node that was removed.
func (id *Identity) DeriveSecret(purpose string) ([]byte, error) {
	if id.caKey == nil {
		return nil, errors.New("this node does not hold the cluster CA's key")
	}
	return hkdf.Key(sha256.New, id.caKey.Seed(), []byte(id.clusterID), purpose, 32)
}

// DeriveOwnSecret returns 32 bytes that depend on this node's key and on purpose. No other member can make them.
func (id *Identity) DeriveOwnSecret(purpose string) ([]byte, error) {
	return hkdf.Key(sha256.New, id.nodeKey.Seed(), []byte(id.clusterID), purpose, 32)
}

// Sign returns this node's public key, followed by its signature of a message. The signature
// is Ed25519ctx (RFC 8032) with purpose as the context, so it is void for any other purpose
// and in TLS.
func (id *Identity) Sign(purpose string, message []byte) ([]byte, error) {
	signature, err := id.nodeKey.Sign(nil, message, &ed25519.Options{Context: purpose})
	if err != nil {
		return nil, err
	}
	return append(id.nodeKey.Public().(ed25519.PublicKey), signature...), nil
}

// Signer verifies what [Identity.Sign] returned, and returns the [CertHash] of the key that
// signed. Anybody can sign: the caller must find that hash in the roster.
func Signer(purpose string, message, signed []byte) ([]byte, error) {
	if len(signed) != SignatureSize {
		return nil, errors.New("the signature has the wrong length")
	}
	key := ed25519.PublicKey(signed[:ed25519.PublicKeySize])
	if err := ed25519.VerifyWithOptions(key, message, signed[ed25519.PublicKeySize:], &ed25519.Options{Context: purpose}); err != nil {
		return nil, err
	}
	return CertHash(key)
}
