package fleetops

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

// StallLimit is how long one node may hold up a file that goes to several.
const StallLimit = 20 * time.Second

// outlet leads a file to one node.
type outlet struct {
	pipe   *io.PipeWriter
	cancel context.CancelCauseFunc // ends the visit of that node
}

// addOutlet returns what a node reads. The end of ctx closes the outlet.
func addOutlet(ctx context.Context, outlets []outlet, cancel context.CancelCauseFunc) (io.Reader, []outlet) {
	r, w := io.Pipe()
	context.AfterFunc(ctx, func() { r.CloseWithError(ctx.Err()) })
	return r, append(outlets, outlet{w, cancel})
}

// distribute reads a content once and gives each piece to all outlets, so it needs neither memory nor a disk.
// Those that fail or stall are left behind.
func distribute(content io.Reader, outlets []outlet) {
	for buffer := make([]byte, 256<<10); len(outlets) > 0; {
		n, err := content.Read(buffer)
		var writing sync.WaitGroup
		for i := range outlets {
			writing.Go(func() { outlets[i].write(buffer[:n], err) })
		}
		writing.Wait()
		outlets = slices.DeleteFunc(outlets, func(o outlet) bool { return o.pipe == nil })
	}
}

// write passes on the result of a read, and drops the pipe when nothing more goes through it.
func (o *outlet) write(piece []byte, end error) {
	cancel := o.cancel
	defer time.AfterFunc(StallLimit, func() {
		cancel(remoteexec.Ended(remoteexec.Unknown, "the node has accepted no data for %v", StallLimit))
	}).Stop()
	var err error
	if len(piece) > 0 {
		_, err = o.pipe.Write(piece)
	}
	if err != nil || end != nil {
		o.pipe.CloseWithError(end)
		o.pipe = nil
	}
}
