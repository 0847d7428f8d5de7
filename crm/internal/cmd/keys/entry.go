package keys

import (
	"strconv"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// entry is a key with -o json. JSON holds only UTF-8, so other bytes go into the fields with base64.
type entry struct {
	Key         *string `json:"key,omitempty"`
	KeyBase64   []byte  `json:"key-base64,omitempty"`
	Value       *string `json:"value,omitempty"`
	ValueBase64 []byte  `json:"value-base64,omitempty"`
	Revision    int64   `json:"revision"` // of its last change
	Created     int64   `json:"create-revision,omitempty"`
	Version     int64   `json:"version,omitempty"`
	Session     string  `json:"session,omitempty"` // its lease, in hexadecimal
}

func entryOf(k *kv.Key, withValue bool) entry {
	e := entry{Revision: k.ModRevision, Created: k.CreateRevision, Version: k.Version}
	if e.Key, e.KeyBase64 = textOrBytes(k.Key); withValue {
		e.Value, e.ValueBase64 = textOrBytes(k.Value)
	}
	if k.Lease != 0 {
		e.Session = strconv.FormatInt(k.Lease, 16)
	}
	return e
}

func textOrBytes(b []byte) (*string, []byte) {
	if utf8.Valid(b) {
		return new(string(b)), nil
	}
	return nil, b
}

// lineOf is a key in a list. It is one line, whatever the key holds.
func lineOf(k *kv.Key, withValue bool) string {
	if !withValue {
		return plain.Word(k.Key)
	}
	return plain.Word(k.Key) + " = " + plain.Exact(k.Value, " ")
}
