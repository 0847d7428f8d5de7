package track

import (
	"context"
	"sync"
	"time"
)

// republishEvery is how often the attribute is compared with the result. It may differ after a write that
// failed, or after a person has changed it.
const republishEvery = time.Second

// publisher keeps a node attribute at the latest result.
//
// A dampened result first waits in a second attribute. The node whose wait ends first brings those of all nodes into force
// in one entry of the log, so that nodes which lose a router together never differ.
type publisher struct {
	cluster    Cluster
	node, name string
	dampen     time.Duration

	written string    // the result that is known to be in the log, in force or waiting
	since   time.Time // when a result began to wait
}

func waiting(attribute string) string { return attribute + "-waiting" }

// run closes first when the log has had a result.
func (p *publisher) run(ctx context.Context, results <-chan string, first chan<- struct{}) {
	tick := time.NewTicker(republishEvery)
	defer tick.Stop()
	done := sync.OnceFunc(func() { close(first) })
	for result := ""; ; {
		select {
		case result = <-results:
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if result == "" {
			continue
		}
		if err := p.write(ctx, result, time.Now()); err != nil {
			p.written, p.since = "", time.Time{}
		} else {
			p.written = result
			done()
		}
	}
}

// write takes the next step towards a result. The local copy of an attribute may lag, so it alone does not prove that a write is needless.
func (p *publisher) write(ctx context.Context, result string, now time.Time) error {
	inForce, waits := p.cluster.Attribute(p.node, p.name), p.cluster.Attribute(p.node, waiting(p.name))
	if p.dampen == 0 || inForce == "" || inForce == result {
		p.since = time.Time{}
		if waits != "" {
			if err := p.cluster.SetAttribute(ctx, p.node, waiting(p.name), ""); err != nil {
				return err
			}
		}
		if inForce == result && p.written == result {
			return nil
		}
		return p.cluster.SetAttribute(ctx, p.node, p.name, result)
	}
	if p.since.IsZero() || waits == "" {
		p.since = now
	}
	if waits != result {
		return p.cluster.SetAttribute(ctx, p.node, waiting(p.name), result)
	}
	if now.Sub(p.since) < p.dampen {
		return nil
	}
	return p.cluster.RenameAttribute(ctx, waiting(p.name), p.name)
}
