package daemon

import (
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/ownaddress"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// addressCheck finds this node's addresses that the machine does not have. It keeps its result for a second, because
// every status asks.
type addressCheck struct {
	mu      sync.Mutex
	at      time.Time
	checked []string
	lacking []string
}

func (c *addressCheck) missing(v core.View) []string {
	var silent []string // a link that is up proves its address
	for link, address := range v.Named(v.SelfName).Addresses {
		if !slices.ContainsFunc(v.Members, func(m core.MemberView) bool { return link < len(m.Links) && m.Links[link].Up }) {
			silent = append(silent, address)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.at) > time.Second || !slices.Equal(silent, c.checked) {
		c.at, c.checked, c.lacking = time.Now(), silent, ownaddress.Missing(silent)
	}
	return c.lacking
}
