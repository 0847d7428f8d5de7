package callback

import (
	"context"
	"encoding/xml"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

// handlerLimit is how long DRBD's handlers wait for the daemon and for quorum. If the fence-peer handler fails,
// the kernel suspends writes until the peer is back, so the wait has to outlast a slow fencing.
const handlerLimit = time.Hour

// byDRBD reports whether the kernel's DRBD has called a handler. The resource agent calls them too, and cannot wait.
func (c *call) byDRBD() bool { return c.env("DRBD_RESOURCE") != "" && !c.byAgent() }

// untilAnswered repeats a request while the daemon restarts or has no quorum.
func untilAnswered(ctx context.Context, request func() error) error {
	for {
		err := request()
		if e, ok := errors.AsType[*api.Error](err); !ok || !slices.Contains([]api.Kind{api.NotConnected, api.NoQuorum, api.Unavailable, api.Timeout, api.Unknown, api.Stale}, e.Kind) {
			return err
		}
		if sleep.For(ctx, 500*time.Millisecond) != nil {
			return err
		}
	}
}

const onlyDRBD = usage("this command can create or delete only DRBD fencing constraints: use 'crm configure load update FILE' or 'crm configure delete NAME'")

// changeDRBDFence creates or deletes the constraint of crm-fence-peer.sh.
func (c *call) changeDRBDFence(ctx context.Context, text string, create bool) error {
	var location element
	if xml.Unmarshal([]byte(text), &location) != nil || location.XMLName.Local != "rsc_location" {
		return onlyDRBD
	}
	change := func() error {
		st, err := c.daemon.State(ctx)
		if err != nil {
			return err
		}
		id := location.attribute("id")
		v := volumeOf(st.Config.Policy, id)
		record := api.Attribute{Name: drbd.FencePrefix + v.Name}
		switch fence, valid := fenceIn(&location, v); {
		case v.Name == "" || create && !valid:
			return onlyDRBD
		case create:
			record.Value = new(fence.Encode())
		case slices.ContainsFunc(st.Config.Policy.Constraints, func(k policy.Constraint) bool { return k.ID() == id }): // imported with a CIB
			if err := c.configureBy(ctx, [][]string{{"delete", id}}, ""); err != nil {
				return err
			}
		}
		_, err = c.daemon.SetAttribute(ctx, record)
		return err
	}
	if !create { // after a wait, the peer could be out of date again
		return change()
	}
	return untilAnswered(ctx, change)
}

// volumeOf finds the volume in a constraint's ID, which is PREFIX-VOLUME-CLONE. The longest match counts.
func volumeOf(c *policy.Config, id string) (found drbd.Volume) {
	for _, v := range drbd.Volumes(c) {
		if strings.HasSuffix(id, "-"+v.Name+"-"+v.Clone) && len(v.Name+v.Clone) > len(found.Name+found.Clone) {
			found = v
		}
	}
	return found
}

// fenceIn reads a location that forbids a volume's promotion wherever one node attribute differs from a value.
func fenceIn(location *element, v drbd.Volume) (f drbd.Fence, valid bool) {
	if location.attribute("rsc") != v.Clone || len(location.Children) != 1 || len(location.Children[0].Children) != 1 {
		return f, false
	}
	rule, test := location.Children[0], location.Children[0].Children[0]
	f = drbd.Fence{
		Prefix: strings.TrimSuffix(location.attribute("id"), v.Clone), Role: rule.attribute("role"),
		Attribute: test.attribute("attribute"), Value: test.attribute("value"),
	}
	return f, model.Role(f.Role) == model.Role("Promoted") && rule.attribute("score") == "-INFINITY" && test.attribute("operation") == "ne" && f.Attribute != ""
}

// drbdStoppedOn reports whether the caller is a DRBD handler, and its volume is known to be stopped on a node.
// That is all the handler needs: after a stop, as after a power cut, DRBD does not trust its disk until it has met its peer.
func (c *call) drbdStoppedOn(ctx context.Context, node string) bool {
	if !c.byDRBD() {
		return false
	}
	v, err := c.snapshot(ctx)
	if err != nil || !v.Cluster.Quorum {
		return false
	}
	if n, err := nodeOf(v.Status, node); err != nil || n.Unclean || n.Maintenance {
		return false
	}
	return slices.ContainsFunc(drbd.Volumes(v.state.Config.Policy), func(volume drbd.Volume) bool {
		return volume.Name == c.env("DRBD_RESOURCE") && !slices.ContainsFunc(v.Placement, func(p policy.Placement) bool {
			return state.BaseName(p.Resource) == volume.Primitive && (p.Unmanaged || p.Node == node && lookup.Active(p))
		})
	})
}
