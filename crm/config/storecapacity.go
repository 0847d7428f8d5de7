package config

import (
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// storeCapacity reads the limits of the coordination block that a space cannot set.
func (d *decoder) storeCapacity(b *block) settings.Capacity {
	text, history := b.duration("history", false)
	if text != "" && (history < time.Second || history%time.Second != 0) {
		d.errorf(b.rangeOf("history"), syntax.WrongValue, "Wrong duration", "history must be a positive number of whole seconds; omit it to keep changes while there is room")
	}
	return settings.Capacity{
		MaxRequestSize: b.size("max-request-size", settings.DefaultRequestLimit, settings.MaxRequestLimit),
		MaxTxnOps:      b.integer("max-txn-ops", 0, settings.DefaultTxnLimit, settings.MaxTxnLimit),
		MaxLeases:      b.integer("max-leases", 0, 1, 500_000),
		MaxWatches:     b.integer("max-watches", 0, 1, 1_000_000),
		History:        int64(history / time.Second),
	}
}

// capacityTexts passes the arguments that are set to put.
func capacityTexts(c settings.Capacity, quote func(string) string, put func(name, value string)) {
	count := func(name string, n int) {
		if n != 0 {
			put(name, strconv.Itoa(n))
		}
	}
	if c.MaxRequestSize != 0 {
		put("max-request-size", quote(bytesize.Text(c.MaxRequestSize)))
	}
	count("max-txn-ops", c.MaxTxnOps)
	count("max-leases", c.MaxLeases)
	count("max-watches", c.MaxWatches)
	if c.History != 0 {
		put("history", quote(strconv.FormatInt(c.History, 10)+"s"))
	}
}
