package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Disk is the file system on which a node keeps its copy of the cluster's state.
type Disk struct {
	Path string `json:"path"`
	Free int64  `json:"free"` // bytes that a program without privileges could write
	Size int64  `json:"size"`
}

// A disk is nearly full when less than a twentieth of it is free and that is not much, or
// when another copy of a large cluster's state would have no room.
const (
	littleShare = 20
	littleSpace = 2 << 30
	noSpace     = 256 << 20
)

// fault says that a disk is nearly full, or "". A node whose disk is full can not
// acknowledge anything and falls behind.
func (d Disk) fault() string {
	if d.Size == 0 || d.Free >= noSpace && (d.Free >= littleSpace || d.Free >= d.Size/littleShare) {
		return ""
	}
	return fmt.Sprintf("the disk under %s is nearly full, %d of %d MiB are free: make room before this node can not follow the cluster any more", d.Path, d.Free>>20, d.Size>>20)
}

// Ailments are what is wrong with this node and its links although the cluster still works.
func (c Cluster) Ailments() []string {
	out := c.LinkFaults()
	if text := c.Disk.fault(); text != "" {
		out = append(out, text)
	}
	if c.Stalled {
		out = append(out, c.stall())
	}
	return slices.Concat(out, c.stateFault(), c.Unwatched, c.Unmended, c.ShutOut, c.Strays)
}

func (c Cluster) stall() string {
	return c.Self + " has quorum but gets nothing into the cluster's log, so its failures are not recovered and the status may be out of date: " +
		"see that every node accepts new TCP connections to the cluster's port, and that their disks work"
}

// stateFault says that the state folder has gone, if it has.
func (c Cluster) stateFault() []string {
	if c.StateGone == "" {
		return nil
	}
	return []string{fmt.Sprintf("the keys or the log of %s are gone from %s: do not restart its daemon, which could not come back; run 'crm cluster leave' there, then join it again", c.Self, c.StateGone)}
}

// AilmentsAttribute is the attribute of a node by which it tells the others what is wrong with it.
const AilmentsAttribute = "holdfast-ailments"

// ForOthers is that attribute's value: a line for each ailment that the others do not see by
// themselves. It is in the log, so it has no figures that change all the time.
func (c Cluster) ForOthers() string {
	lines := slices.Concat(c.AtBoot, c.Unfit, c.stateFault(), c.Unwatched, c.Unmended, c.ShutOut, c.LostAlerts)
	if c.Disk.fault() != "" {
		lines = append(lines, fmt.Sprintf("the disk under %s is nearly full: make room before this node can not follow the cluster any more", c.Disk.Path))
	}
	return strings.Join(lines, "\n")
}

// ailing tells what other nodes have said of themselves, and that acl blocks wait for a review.
func (b *statusBuilder) ailing() {
	if aclsWait(&b.state.Config) {
		b.warn("%s", aclsWaitText)
	}
	for _, text := range slices.Concat(b.cluster.AtBoot, b.cluster.Unfit, b.cluster.LostAlerts) {
		b.warn("%s: %s", b.out.Node, text)
	}
	for _, name := range mapkeys.Sorted(b.state.Nodes) {
		n := b.state.Nodes[name]
		aside := n.MountedAside()
		for _, rsc := range mapkeys.Sorted(aside) {
			b.warn("%s", control.AsideText(rsc, name, aside[rsc]))
		}
		if name == b.out.Node || n.Phase != state.PhaseMember {
			continue
		}
		for _, text := range DescribeStrays(b.state, name, n.Strays()) {
			b.warn("%s: %s", name, text)
		}
		for line := range strings.Lines(n.Attributes[AilmentsAttribute]) {
			b.warn("%s: %s", name, strings.TrimSpace(line))
		}
	}
	for _, p := range brokenPaths(b.state) {
		if p.node != b.out.Node {
			b.warn("%s", p)
		}
	}
}

func (s *Server) getAilments(*http.Request) (any, error) {
	return append([]string{}, s.backend.Cluster().Ailments()...), nil
}

// ailmentsLimit is how long all nodes together have to answer.
const ailmentsLimit = 5 * time.Second

// getAllAilments asks every member that is up. A member that does not answer is named; one
// with an older program has nothing to say.
func (s *Server) getAllAilments(r *http.Request) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), ailmentsLimit)
	defer cancel()
	members := s.backend.Cluster().Members
	found := make([][]string, len(members))
	var asked sync.WaitGroup
	for i, m := range members {
		if m.Witness || m.State != "up" {
			continue
		}
		asked.Go(func() {
			list, err := s.backend.Ailments(ctx, m.Name)
			if e := (*Error)(nil); err != nil && !(errors.As(err, &e) && e.Kind == NoSuch) {
				list = []string{fmt.Sprintf("it could not be asked: %v", err)}
			}
			for _, text := range list {
				found[i] = append(found[i], m.Name+": "+text)
			}
		})
	}
	asked.Wait()
	out := []string{}
	for _, list := range found {
		out = append(out, list...)
	}
	for _, p := range brokenPaths(s.backend.State()) {
		out = append(out, p.String())
	}
	for _, p := range policy.OrderLoops(s.backend.State().Config.Policy) {
		out = append(out, p.Text)
	}
	for _, f := range ofReach(s.backend.State(), time.Now()) {
		out = append(out, f.Text)
	}
	return append(out, degradedInstances(s.backend.State())...), nil
}

// Ailments is what is wrong with the node that answers (see [Cluster.Ailments]).
func (c *Client) Ailments(ctx context.Context) ([]string, error) { return c.texts(ctx, "ailments") }

// AllAilments is Ailments of all members, each with the member's name, the loops of orders, and the degraded resources.
func (c *Client) AllAilments(ctx context.Context) ([]string, error) {
	return c.texts(ctx, "cluster/ailments")
}

func (c *Client) texts(ctx context.Context, path string) ([]string, error) {
	list, err := call[[]string](ctx, c, http.MethodGet, path, nil)
	if err != nil {
		return nil, err
	}
	return *list, nil
}
