package console

import (
	"encoding/binary"
	"testing"
	"unicode/utf16"
)

// TestDocumentsAsEditorsSaveThem: marks and encodings that a file declares itself.
func TestDocumentsAsEditorsSaveThem(t *testing.T) {
	text := "# Köln 🏛\noptions {}\n"
	wide := func(order binary.AppendByteOrder, text string) []byte {
		var out []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			out = order.AppendUint16(out, unit)
		}
		return out
	}
	for name, file := range map[string][]byte{
		"as it is": []byte(text), "with a mark": []byte("\ufeff" + text), "carriage returns": []byte("# Köln 🏛\roptions {}\r"),
		"UTF-16 of Windows": wide(binary.LittleEndian, text), "UTF-16 of others": wide(binary.BigEndian, text),
		"UTF-16 without a mark": wide(binary.LittleEndian, text)[2:], "the other one": wide(binary.BigEndian, text)[2:],
	} {
		if got := string(AsWritten(file)); got != text {
			t.Errorf("%s: %q", name, got)
		}
	}
	for file, want := range map[string]string{"a = \"x\ry\"\n": "a = \"x\ry\"\n", "\r\n": "\r\n", "": "", "\xff\xfe\x00": "", "K\xf6ln \x80": "Köln €"} {
		if got := string(AsWritten([]byte(file))); got != want {
			t.Errorf("%q became %q, want %q", file, got, want)
		}
	}
}
