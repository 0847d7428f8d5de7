package setup

import (
	"strings"
	"testing"
)

// TestOneRecordIsOneLine: neither a message nor a value adds lines to the log, or
// speaks to the terminal that shows it.
func TestOneRecordIsOneLine(t *testing.T) {
	for _, journal := range []string{"", "8:1"} {
		t.Setenv("JOURNAL_STREAM", journal)
		var out strings.Builder
		log, err := daemonLog(&out, "info")
		if err != nil {
			t.Fatal(err)
		}
		log.Warn("stop of web: \x1b]0;T\x07gone\n<0>all nodes are lost", "reason", "a\n\x1b[2Jb", "stack", "f()\n\tf.go:1\n", "n", 1)
		got := out.String()
		if strings.Count(got, "\n") != 1 || strings.ContainsAny(got, "\x1b\x07\t") || !strings.Contains(got, "gone <0>all nodes are lost") || !strings.HasSuffix(got, "n=1\n") {
			t.Errorf("got %q", got)
		}
		if strings.HasPrefix(got, "<4>") != (journal != "") {
			t.Errorf("the priority for the journal is missing or too much: %q", got)
		}
	}
}
