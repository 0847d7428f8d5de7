package etcd

import (
	"strings"
	"testing"
)

func TestAConnectionIsReadWhileItsAnswersFillTheMemory(t *testing.T) {
	m := &memory{turn: make(chan struct{}, 1), accounts: map[*account]bool{}}
	a := m.open(func() { t.Error("it was closed") })
	a.add(&a.out, maxHeld)
	if n, err := a.read(strings.NewReader("a window update"), make([]byte, 64)); n == 0 || err != nil {
		t.Errorf("it reads %d bytes: %v", n, err)
	}
}
