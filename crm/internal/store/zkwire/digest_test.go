package zkwire

import (
	"bytes"
	"testing"
)

func FuzzSASL(f *testing.F) {
	valid, _ := DigestToken{"nonce": "n"}.Respond("ann", "secret", "c")
	for _, seed := range []string{string(valid), string(DigestChallenge("n")), `a="\`, `a=1,A=2`, ` a = "x\"y" ,, b=`, "\x60\x82\x02"} {
		f.Add([]byte(seed), `a"n\n`, "pässword")
	}
	f.Fuzz(func(t *testing.T, input []byte, user, password string) {
		if token, err := ParseDigestToken(input); err == nil && token.Verify("n", "another password") != nil {
			t.Fatal("a token is accepted without the password")
		}
		nonce := string(input)
		response, confirmation := DigestToken{"nonce": nonce}.Respond(user, password, "c")
		switch token, err := ParseDigestToken(response); {
		case (err != nil) != (len(response) > maxDigestToken):
			t.Fatalf("%q: %v", response, err)
		case err != nil:
		case token.User() != user || !bytes.Equal(token.Verify(nonce, password), confirmation):
			t.Fatalf("%q is refused", response)
		case token.Verify(nonce+"x", password) != nil || token.Verify(nonce, password+"x") != nil:
			t.Fatalf("%q is accepted with another nonce or password", response)
		}
	})
}
