package zkwire

import (
	"cmp"
	"crypto/md5"
	"crypto/subtle"
	"fmt"
	"strings"
	"unicode"
)

// ZooKeeper's SASL passwords use DIGEST-MD5 (RFC 2831) with a fixed realm and without a security layer.
// The client sends an empty token, the server a challenge, the client a response, and the server a confirmation.
const (
	digestRealm    = "zk-sasl-md5"
	digestURI      = "zookeeper/" + digestRealm
	digestCount    = "00000001" // a nonce is used only once
	maxDigestToken = 4096
)

// DigestChallenge returns the server's first token. The nonce must be random and alphanumeric.
func DigestChallenge(nonce string) []byte {
	return fmt.Appendf(nil, `realm="%s",nonce="%s",charset=utf-8,algorithm=md5-sess`, digestRealm, nonce)
}

// DigestToken holds the directives of a token by their lowercased names.
type DigestToken map[string]string

// ParseDigestToken reads a comma-separated list of NAME=VALUE and NAME="VALUE". A name may occur only once.
func ParseDigestToken(b []byte) (DigestToken, error) {
	if len(b) > maxDigestToken {
		return nil, ErrMalformed
	}
	const separators = ", \t\r\n"
	token := DigestToken{}
	for rest := strings.TrimLeft(string(b), separators); rest != ""; rest = strings.TrimLeft(rest, separators) {
		name, after, ok := strings.Cut(rest, "=")
		name = strings.ToLower(strings.TrimSpace(name))
		if _, repeated := token[name]; !ok || repeated {
			return nil, ErrMalformed
		}
		if token[name], rest, ok = cutDigestValue(strings.TrimSpace(after)); !ok {
			return nil, ErrMalformed
		}
	}
	return token, nil
}

func cutDigestValue(text string) (value, rest string, ok bool) {
	if !strings.HasPrefix(text, `"`) {
		value, rest, _ = strings.Cut(text, ",")
		return strings.TrimSpace(value), rest, true
	}
	var unquoted []byte
	for i := 1; i < len(text); i++ {
		if text[i] == '"' {
			return string(unquoted), text[i+1:], true
		}
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		unquoted = append(unquoted, text[i])
	}
	return "", "", false
}

// User returns the name that a response claims.
func (t DigestToken) User() string { return t["username"] }

// Verify checks a client's response to the challenge with the given nonce. It returns the confirmation, or nil.
func (t DigestToken) Verify(nonce, password string) []byte {
	if t["nonce"] != nonce || t["cnonce"] == "" || t["nc"] != digestCount || !strings.EqualFold(t["digest-uri"], digestURI) ||
		cmp.Or(t["qop"], "auth") != "auth" || cmp.Or(t["authzid"], t.User()) != t.User() {
		return nil
	}
	for _, encoded := range []string{latin1(password), password} { // kazoo always hashes UTF-8
		if subtle.ConstantTimeCompare([]byte(t["response"]), []byte(t.hash("AUTHENTICATE", encoded))) == 1 {
			return []byte("rspauth=" + t.hash("", encoded))
		}
	}
	return nil
}

// Respond answers a server's challenge. It also returns the confirmation that the server must send.
func (t DigestToken) Respond(user, password, clientNonce string) (response, confirmation []byte) {
	own := DigestToken{"username": user, "realm": digestRealm, "nonce": t["nonce"], "cnonce": clientNonce, "digest-uri": digestURI}
	response = fmt.Appendf(nil, "charset=utf-8,qop=auth,nc=%s,response=%s", digestCount, own.hash("AUTHENTICATE", latin1(password)))
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	for _, name := range []string{"username", "realm", "nonce", "cnonce", "digest-uri"} {
		response = fmt.Appendf(response, `,%s="%s"`, name, escape.Replace(own[name]))
	}
	return response, []byte("rspauth=" + own.hash("", latin1(password)))
}

// hash computes the response value of RFC 2831, section 2.1.2.1.
func (t DigestToken) hash(method, password string) string {
	a1 := fmt.Appendf(nil, "%s:%s:%s", md5.Sum([]byte(latin1(t.User())+":"+t["realm"]+":"+password)), t["nonce"], t["cnonce"])
	if id, present := t["authzid"]; present {
		a1 = append(a1, ":"+id...)
	}
	a2 := []byte(method + ":" + t["digest-uri"])
	return fmt.Sprintf("%x", md5.Sum(fmt.Appendf(nil, "%x:%s:%s:%s:auth:%x", md5.Sum(a1), t["nonce"], digestCount, t["cnonce"], md5.Sum(a2))))
}

// latin1 converts a text to ISO 8859-1 if all its characters fit.
func latin1(text string) string {
	var converted []byte
	for _, r := range text {
		if r > unicode.MaxLatin1 {
			return text
		}
		converted = append(converted, byte(r))
	}
	return string(converted)
}
