package membership_test

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/memnet"
)

// bulkLedger keeps all its lines in the bulk file.
type bulkLedger struct{ *ledger }

func (l bulkLedger) ApplyData(e core.Entry, _ bool) any { return l.Apply(e) }

func (l bulkLedger) Freeze() func([]byte) ([]byte, error) {
	b, err := l.Snapshot()
	return func(head []byte) ([]byte, error) { return append(head, b...), err }
}

func (l bulkLedger) FreezeBulk() func(io.Writer) ([]byte, error) {
	b, _ := l.Snapshot()
	return func(w io.Writer) ([]byte, error) {
		_, err := w.Write(b)
		return nil, err
	}
}

func (l bulkLedger) RestoreBulk(_ []byte, open func() (fs.File, error)) error {
	f, err := open()
	if err != nil {
		return err
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil {
		return err
	}
	return l.Restore(b)
}

// withBulk returns three hosts. The last is stopped, and needs a snapshot of many chunks.
func withBulk(t *testing.T, net *memnet.Network) []*host {
	hosts := grow(t, net, 3)
	closeAll(t, hosts)
	for _, h := range hosts {
		h.snapped, h.bulk = 10, true
	}
	hosts[0].start()
	hosts[1].start()
	for i := range 50 {
		propose(t, hosts[0].member, fmt.Sprint(i, strings.Repeat(".", 300)))
		synctest.Wait()
	}
	return hosts
}

func (h *host) bulkFiles() []string {
	names, _ := filepath.Glob(filepath.Join(h.dir, "snapshots", "*.bulk"))
	return names
}

func wantLines(t *testing.T, h *host, want []string) {
	t.Helper()
	if err := h.member.Barrier(within(t, 10*time.Second)); err != nil || !slices.Equal(h.app.all(), want) {
		t.Fatalf("the member has %d lines, want %d (%v)", len(h.app.all()), len(want), err)
	}
}

func TestBulkFiles(t *testing.T) {
	for name, damage := range map[string]func(string) error{
		"intact":    func(string) error { return nil },
		"missing":   os.Remove,
		"truncated": func(name string) error { return os.Truncate(name, 2000) },
		"corrupt": func(name string) error {
			b, _ := os.ReadFile(name)
			b[2000]++
			return os.WriteFile(name, b, 0o600)
		},
	} {
		setUp := func(t *testing.T, net *memnet.Network) []*host {
			hosts := withBulk(t, net)
			for _, h := range hosts[:2] {
				if files := h.bulkFiles(); len(files) != 2 {
					t.Fatalf("want two bulk files, got %q", files)
				} else if err := damage(files[1]); err != nil {
					t.Fatal(err)
				}
			}
			return hosts
		}
		t.Run(name+" when sent", func(t *testing.T) {
			bubble(t, func(t *testing.T, net *memnet.Network) {
				hosts := setUp(t, net)
				for range 2 { // the second start reads the received file
					hosts[2].start()
					wantLines(t, hosts[2], hosts[0].app.all())
					closeAll(t, hosts[2:])
				}
			})
		})
		t.Run(name+" at the start", func(t *testing.T) {
			bubble(t, func(t *testing.T, net *memnet.Network) {
				hosts := setUp(t, net)
				closeAll(t, hosts[1:2])
				hosts[1].start()
				wantLines(t, hosts[1], hosts[0].app.all())
			})
		})
	}
}

func TestARecoveryKeepsTheBulkFile(t *testing.T) {
	bubble(t, func(t *testing.T, net *memnet.Network) {
		hosts := withBulk(t, net)
		h, want := hosts[0], append(hosts[0].app.all(), "recovered")
		closeAll(t, hosts[1:])
		<-time.After(5 * time.Second)
		if _, err := h.member.Recover(within(t, 5*time.Second), []string{"b", "c"}, []byte("recovered")); err != nil {
			t.Fatal(err)
		}
		closeAll(t, hosts)
		until(t, h.start(), "its leadership", func(v core.View) bool { return v.Leading })
		wantLines(t, h, want)
	})
}
