package collect

import (
	"sync"
	"time"
)

// hangLimit is how long a measurement waits for a call that may hang.
const hangLimit = time.Second

// aside has the names of such calls that have not returned.
type aside struct{ underWay sync.Map }

// ask makes a call that may hang. It gives up after [hangLimit], or at once if the last call of that name still hangs.
func ask[T any](a *aside, name string, call func() T) (answer T, ok bool) {
	if _, hangs := a.underWay.LoadOrStore(name, nil); hangs {
		return answer, false
	}
	done := make(chan T, 1)
	go func() {
		answer := call()
		a.underWay.Delete(name)
		done <- answer
	}()
	limit := time.NewTimer(hangLimit)
	defer limit.Stop()
	select {
	case answer = <-done:
		return answer, true
	case <-limit.C:
		return answer, false
	}
}
