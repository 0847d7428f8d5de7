package alert

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// Call is one message to one recipient.
type Call struct {
	Alert     config.Alert
	Recipient string // "" for a script that has none; a webhook's address as secretref writes it
	Params    map[string]string
	Timeout   time.Duration
	Format    string // of the time that a script is given
}

// Wants says whether an alert is about an event.
func Wants(a config.Alert, e Event) bool {
	if len(a.Select) == 0 {
		return e.Kind != Attribute
	}
	if !slices.Contains(a.Select, string(e.Kind)) && !(e.OfJob() && slices.Contains(a.Select, "jobs")) {
		return false
	}
	return e.Kind != Attribute || len(a.SelectAttributes) == 0 || slices.Contains(a.SelectAttributes, e.Attribute)
}

// Calls lists an alert's recipients. Mail and webhook have an address of their own; a
// script is called once for each recipient, or once without any.
func Calls(a config.Alert) []Call {
	whole := Call{Alert: a, Params: a.Params, Timeout: 30 * time.Second, Format: "%H:%M:%S.%06N"}
	if !whole.set(a.Meta) {
		return nil
	}
	var calls []Call
	if own := map[string]string{"mail": a.To, "webhook": a.URL, "otlp": a.URL}[a.Kind]; own != "" {
		whole.Recipient = own
		calls = append(calls, whole)
	}
	for _, r := range a.Recipients {
		c := whole
		c.Recipient, c.Params = r.Value, merged(a.Params, r.Params)
		if a.Posts() {
			c.Recipient = secretref.Text(r.Value)
		}
		if c.set(r.Meta) {
			calls = append(calls, c)
		}
	}
	if len(a.Recipients) == 0 && a.Kind == "script" {
		calls = append(calls, whole)
	}
	return calls
}

// set applies meta-attributes, and says whether the call is wanted at all.
func (c *Call) set(meta map[string]string) bool {
	if d, err := fencing.ParseDuration(meta["timeout"]); err == nil && d > 0 {
		c.Timeout = d
	}
	c.Format = cmp.Or(meta["timestamp-format"], c.Format)
	return !policy.IsFalse(meta["enabled"])
}

func merged(base, over map[string]string) map[string]string {
	out := make(map[string]string, len(base)+len(over))
	maps.Copy(out, base)
	maps.Copy(out, over)
	return out
}
