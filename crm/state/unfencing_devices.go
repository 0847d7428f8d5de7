package state

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// unfencer is a fence device that provides unfencing, with a fingerprint of what it
// protects.
type unfencer struct {
	device *policy.Resource
	print  string
}

// unfencers are those of a configuration.
func unfencers(c *policy.Config) []unfencer {
	var list []unfencer
	for i := range c.Resources {
		r := &c.Resources[i]
		if !Unfences(r) {
			continue
		}
		hash := sha256.New()
		fmt.Fprintf(hash, "%q %q", r.ID, r.Type)
		for _, p := range static.Written(r.Params) {
			if protects(p.Name) {
				fmt.Fprintf(hash, " %q=%q", p.Name, p.Value)
			}
		}
		list = append(list, unfencer{r, hex.EncodeToString(hash.Sum(nil)[:4])})
	}
	return list
}

// forNode returns the fingerprints of the devices that must unfence a node, or "". The text
// changes when a device is added or protects something else.
func forNode(list []unfencer, node string) string {
	var prints []string
	for _, u := range list {
		if canTarget(u.device, node) { // the fingerprints are in the state, so all releases must compute the same
			prints = append(prints, u.print)
		}
	}
	return strings.Join(prints, " ")
}

// protects says whether a parameter is about what a device protects. To change one
// that is not must not cost every node a restart of what it runs.
func protects(param string) bool {
	if strings.HasPrefix(param, "pcmk_") {
		return param == "pcmk_host_map" || param == "pcmk_host_argument"
	}
	for _, word := range []string{"passw", "user", "login", "identity", "timeout", "wait", "delay", "retry", "debug", "verbose", "quiet", "log"} {
		if strings.Contains(param, word) {
			return false
		}
	}
	return true
}

// Unfences says whether a resource is a fence device that provides unfencing.
func Unfences(r *policy.Resource) bool {
	provides, said := tree.FirstValue(r.Meta, "provides")
	return r.Class == "stonith" && !reconfig.Removing(r) && (provides == "unfencing" || !said && fencing.LetsIn(r.Type))
}

// provideUnfencing adds provides = "unfencing" to the devices whose agent is known to need
// it.
func provideUnfencing(list []policy.Resource) []policy.Resource {
	copied := false
	for i := range list {
		r := &list[i]
		if _, said := tree.FirstValue(r.Meta, "provides"); said || !Unfences(r) {
			continue
		}
		if !copied {
			list, copied = slices.Clone(list), true
			r = &list[i]
		}
		set := policy.NVSet{ID: r.ID + "-provides", Pairs: []policy.Pair{{Name: "provides", Value: "unfencing"}}}
		r.Meta = append(slices.Clip(slices.Clone(r.Meta)), set)
	}
	return list
}
