package console

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// AsWritten is the text of a document as UTF-8 with line feeds: some editors mark
// their files or save them in the encodings of their systems, and where lines end with
// carriage returns alone, the first comment would go on to the end.
func AsWritten(text []byte) []byte {
	if wide, ok := fromUTF32(text); ok {
		text = wide
	} else if order := widths(text); order != nil {
		units := make([]uint16, len(text)/2)
		for i := range units {
			units[i] = order.Uint16(text[2*i:])
		}
		text = []byte(string(utf16.Decode(units)))
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	if !utf8.Valid(text) {
		text = fromWindows(text)
	}
	if !bytes.Contains(text, []byte("\n")) {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text
}

// widths is the order of the bytes of UTF-16, or nil for other texts. Some editors leave the mark
// out; then every other byte of the beginning is zero, for a configuration begins with ASCII.
func widths(text []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(text, []byte("\xff\xfe")):
		return binary.LittleEndian
	case bytes.HasPrefix(text, []byte("\xfe\xff")):
		return binary.BigEndian
	case len(text) < 8 || len(text)%2 != 0:
		return nil
	}
	var zeros [2]int
	for i, b := range text[:8] {
		if b == 0 {
			zeros[i%2]++
		}
	}
	switch zeros {
	case [2]int{0, 4}:
		return binary.LittleEndian
	case [2]int{4, 0}:
		return binary.BigEndian
	}
	return nil
}

// windows are the characters 0x80 to 0x9f of the code page 1252. All others are those of ISO 8859-1,
// and so of Unicode; what the page does not define stays as it is there.
const windows = "€\u0081‚ƒ„…†‡ˆ‰Š‹Œ\u008dŽ\u008f\u0090‘’“”•–—˜™š›œ\u009džŸ"

// fromWindows reads a text in the encoding that Western Windows and older Linux systems have.
func fromWindows(text []byte) []byte {
	high := []rune(windows)
	out := make([]rune, len(text))
	for i, b := range text {
		out[i] = rune(b)
		if b >= 0x80 && b < 0xa0 {
			out[i] = high[b-0x80]
		}
	}
	return []byte(string(out))
}

// fromUTF32 converts a text that begins with a byte-order mark of UTF-32.
func fromUTF32(text []byte) (out []byte, ok bool) {
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(text) >= 4 && order.Uint32(text) == 0xfeff {
			for ; len(text) >= 4; text = text[4:] {
				out = utf8.AppendRune(out, rune(order.Uint32(text)))
			}
			return out, true
		}
	}
	return nil, false
}
