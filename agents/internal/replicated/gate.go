package replicated

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// Gate must be passed before a rewind, copy or full resynchronization overwrites this node's data. It returns nil if
// that is allowed; the caller then passes any extra writes to [Instance.Keep]. Otherwise the cluster's health is
// critical until a later comparison opens the gate, or the node is rebuilt.
func (i Instance) Gate(ctx context.Context, c datagate.Comparison) error {
	if c.Opens() {
		return i.report(ctx, datagate.HeldSuffix, nil)
	}
	held := fmt.Errorf("%s. Nothing was overwritten; see 'crm db status %s'", c.Describe(i.Node), i.Name)
	// The source's position advances with every commit, which must not cause a log entry each time.
	if last, ok := datagate.Decode[datagate.Comparison](i.Cluster.Attribute(i.Node, i.Name+datagate.HeldSuffix)); ok &&
		last.Source == c.Source && last.Position == c.Position && last.Extra == c.Extra {
		return held
	}
	return errors.Join(held, i.report(ctx, datagate.HeldSuffix, c))
}

// report sets one of this node's attributes to a JSON value, or removes it for nil.
func (i Instance) report(ctx context.Context, suffix string, value any) error {
	return mentionJSON(ctx, i.Cluster, i.Node, i.Name+suffix, value)
}

func mentionJSON(ctx context.Context, c Cluster, node, name string, value any) (err error) {
	var text []byte
	if value != nil {
		if text, err = json.Marshal(value); err != nil {
			return err
		}
	}
	return Mention(ctx, c, node, name, string(text))
}
