package refusals

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestAFloodIsCountedAndPushesNobodyElseOut(t *testing.T) {
	b := Open("", hclog.NewNullLogger())
	b.Note(Record{At: noon, Who: "alice", What: "stop db"})
	for i := range 250 * 20 {
		b.Note(Record{At: noon.Add(time.Duration(i) * 3 * time.Second), Who: "eve", What: fmt.Sprint(i)})
	}
	if all := b.All(); len(all) != kept || all[0].Who != "alice" {
		t.Errorf("%d records, the first %+v", len(all), all[0])
	}
}

func TestTheLogGetsABoundedNumberOfLines(t *testing.T) {
	for callers, most := range map[int]int{1: perCaller + 1, 500: perWindow + 1} {
		var log bytes.Buffer
		b := Open("", hclog.New(&hclog.LoggerOptions{Output: &log}))
		for i := range 1000 {
			b.Note(Record{At: noon, Who: fmt.Sprint(i % callers), What: fmt.Sprint(i, "\n\x1b[2J", strings.Repeat("x", 1000))})
		}
		tries := 0
		for _, r := range b.All() {
			tries += r.Count
		}
		if lines := strings.Count(log.String(), "\n"); lines != most || tries != 1000 || log.Len() > 600*most || strings.Contains(log.String(), "\x1b") {
			t.Errorf("%d callers: %d lines of %d bytes, %d tries", callers, lines, log.Len(), tries)
		}
	}
}

func TestABookOutlivesTheDaemonAndADamagedFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "refusals.json")
	if err := os.WriteFile(file, []byte(`[{"who": "x"}, {"cou`), 0o600); err != nil {
		t.Fatal(err)
	}
	b := Open(file, hclog.NewNullLogger())
	b.Note(Record{At: noon, Who: "alice"})
	b.Close()
	if all := Open(file, hclog.NewNullLogger()).All(); len(all) != 1 || all[0].Who != "alice" {
		t.Errorf("%+v", all)
	}
}
