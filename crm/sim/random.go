package sim

import (
	"crypto/rand"
	"io"
	mathrand "math/rand/v2"
	"sync"
)

// raft draws its election jitter from crypto/rand, and no option changes that.
// While a run lasts, this process's source is therefore one that the seed
// decides. It is put back afterwards, and there is one run at a time.
var one sync.Mutex

func seeded(seed uint64) (restore func()) {
	one.Lock()
	old := rand.Reader
	rand.Reader = source{mathrand.New(mathrand.NewPCG(seed, 2))}
	return func() {
		rand.Reader = old
		one.Unlock()
	}
}

type source struct{ rng *mathrand.Rand }

var _ io.Reader = source{}

func (s source) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = byte(s.rng.Uint32())
	}
	return len(b), nil
}
