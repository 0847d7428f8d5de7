package transfer

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

func snapshotOf(s *store) []byte {
	var b bytes.Buffer
	_, write := Snapshot(s.Store, time.UnixMilli(1e12))
	sum, _ := write(&b)
	return append(b.Bytes(), sum...)
}

func importSnapshot(t *testing.T, file []byte, to *store) error {
	keys, err := ReadSnapshot(bytes.NewReader(file), int64(len(file)), "", time.UnixMilli(1e12))
	if err == nil {
		_, err = keys.Load(t.Context(), to.take, kv.Add, func(int) {})
	}
	return err
}

func TestASnapshotIsImported(t *testing.T) {
	for _, from := range []*store{{Store: kv.New()}, filled(3000, 1), filled(101, 20_000)} {
		to := &store{Store: kv.New()}
		if err := importSnapshot(t, snapshotOf(from), to); err != nil || to.String() != from.String() || to.Revision <= from.Ceiling.Revision {
			t.Errorf("%d of %d keys at revision %d: %v", to.Len(), from.Len(), to.Revision, err)
		}
	}
}

func TestADamagedSnapshotChangesNothing(t *testing.T) {
	file, to := snapshotOf(filled(3, 20_000)), &store{Store: kv.New()}
	for page := 0; page < len(file); page += 4096 {
		for i := page + 1; i < min(page+80, len(file)); i += 13 {
			flipped := bytes.Clone(file)
			flipped[i] ^= 0x81
			for _, damaged := range [][]byte{flipped, file[:i], file[:page/2]} {
				if err := importSnapshot(t, damaged, to); !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNotSnapshot) || to.pieces > 0 {
					t.Fatalf("offset %d, size %d: %v", i, len(damaged), err)
				}
			}
		}
	}
}

func TestASnapshotDoesNotCopyTheStore(t *testing.T) {
	s := filled(32, 1<<20)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	size, write := Snapshot(s.Store, time.UnixMilli(1e12))
	_, err := write(io.Discard)
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; err != nil || size < 32<<20 || used > 12<<20 {
		t.Errorf("%d bytes allocated for a snapshot of %d bytes: %v", used, size, err)
	}
}

func TestLargeValuesNeedTheSettingOnlyInAnImport(t *testing.T) {
	from, to := filled(1, 2<<20), &store{Store: kv.New()}
	for _, tooLarge := range []*store{from, filled(1, settings.MaxRequestLimit)} {
		if err := fmt.Sprint(importSnapshot(t, snapshotOf(tooLarge), to)); !strings.Contains(err, `"k0"`) || !strings.Contains(err, "max-request-size") {
			t.Errorf("the refusal is %q", err)
		}
	}
	if err := restore(t.Context(), dumped(t, from), to, func(int) {}); err != nil {
		t.Error(err)
	}
	to.limits.MaxRequestSize = 3 << 20
	if err := importSnapshot(t, snapshotOf(from), to); err != nil {
		t.Error(err)
	}
}

// FuzzReadSnapshot patches a database without a checksum, since whole files are too large to mutate efficiently.
func FuzzReadSnapshot(f *testing.F) {
	file := snapshotOf(filled(3, 12_000))
	file = file[:len(file)-sha256.Size]
	for page := range len(file) / 4096 {
		f.Add(uint(page), uint16(10), []byte{1})
	}
	f.Fuzz(func(t *testing.T, page uint, offset uint16, patch []byte) {
		damaged, to := bytes.Clone(file), &store{Store: kv.New()}
		copy(damaged[(page*4096+uint(offset))%uint(len(file)):], patch)
		if err := importSnapshot(t, damaged, to); err != nil && (to.Len() > 0 || to.Revision != 1) {
			t.Errorf("the store has changed despite the error %v", err)
		}
	})
}

func FuzzReadDump(f *testing.F) {
	f.Add(dumped(f, filled(3, 5)))
	f.Fuzz(func(t *testing.T, text []byte) {
		to := &store{Store: kv.New()}
		if err := restore(t.Context(), text, to, func(int) {}); err != nil && (to.Len() > 0 || to.Revision != 1) {
			t.Errorf("the store has changed despite the error %v", err)
		}
	})
}
