package program

import (
	"fmt"
	"sync"
)

// Buffer collects a program's output in bounded memory. It is safe for concurrent use, and a write never fails.
type Buffer struct {
	Head int // bytes kept from the beginning
	Tail int // bytes kept from the end

	mu         sync.Mutex
	head, tail []byte
	dropped    int
}

func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := max(0, min(len(p), b.Head-len(b.head)))
	b.head = append(b.head, p[:n]...)
	b.tail = append(b.tail, p[n:]...)
	if excess := len(b.tail) - b.Tail; excess > 0 {
		b.dropped += excess
		b.tail = append(b.tail[:0], b.tail[excess:]...)
	}
	return len(p), nil
}

// String returns the kept output. A gap between the head and the tail is marked.
func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.dropped == 0 || len(b.head) == 0 || len(b.tail) == 0 {
		return string(b.head) + string(b.tail)
	}
	return fmt.Sprintf("%s\n[… %d bytes left out …]\n%s", b.head, b.dropped, b.tail)
}
