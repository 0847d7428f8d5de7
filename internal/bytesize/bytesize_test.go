package bytesize

import "testing"

func TestParse(t *testing.T) {
	for text, want := range map[string]uint64{
		"0": 0, "4096": 4096, "16MB": 16 << 20, "16 mb": 16 << 20, " 1GiB\r\n": 1 << 30, "3k": 3 << 10, "2TB": 2 << 40, "7B": 7,
	} {
		if got, ok := Parse(text); !ok || got != want {
			t.Errorf("%q: %d, %t", text, got, ok)
		}
	}
	for _, text := range []string{"", "MB", "-1", "1.5GB", "16 megabytes", "999999999999TB", "1 2"} {
		if got, ok := Parse(text); ok {
			t.Errorf("%q was taken for %d", text, got)
		}
	}
}

func TestAbout(t *testing.T) {
	for n, want := range map[int64]string{0: "0B", 1023: "1023B", 1536: "1.5KiB", 64 << 20: "64MiB"} {
		if got := About(n); got != want {
			t.Errorf("%d: %s, want %s", n, got, want)
		}
	}
}
