package service

import (
	"context"
	"math"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics/ringfile"
)

// keepers is how many members have a copy of a node's last hour.
const keepers = 2

// after returns the members that are up and follow a node by name, around the end.
func after(members []Member, node string, most int) (names []string) {
	members = slices.SortedFunc(slices.Values(members), func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	at := slices.IndexFunc(members, func(m Member) bool { return m.Name == node })
	for i := range members {
		if m := members[(at+1+i)%len(members)]; m.Up && !m.Older && m.Name != node && len(names) < most {
			names = append(names, m.Name)
		}
	}
	return names
}

// send brings each frame to the keepers, over connections that stay open.
func (g *Gauge) send(ctx context.Context) {
	open := map[string]net.Conn{}
	closeOthers := func(kept []string) {
		for name, conn := range open {
			if !slices.Contains(kept, name) {
				conn.Close()
				delete(open, name)
			}
		}
	}
	defer closeOthers(nil)
	for record := []byte(nil); ; {
		select {
		case f := <-g.unsent:
			record = ringfile.Append(record[:0], f)
		case <-ctx.Done():
			return
		}
		var reached []string
		for _, name := range after(g.cluster.Members(), g.self, keepers) {
			var err error
			if open[name], err = g.sendTo(ctx, name, open[name], record); err != nil {
				g.log.Debug("cannot replicate metrics to a member", "member", name, "error", err)
				delete(open, name)
			} else {
				reached = append(reached, name)
			}
		}
		closeOthers(reached)
	}
}

// sendTo connects if need be. After an error the connection is closed.
func (g *Gauge) sendTo(ctx context.Context, keeper string, conn net.Conn, record []byte) (_ net.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	isNew := conn == nil
	if isNew {
		if conn, err = g.cluster.Dial(ctx, keeper); err != nil {
			return nil, err
		}
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if isNew {
		err = g.takeBack(conn)
	}
	if err == nil {
		_, err = conn.Write(record)
	}
	if err != nil {
		conn.Close()
	}
	return conn, err
}

// takeBack begins a copy. The keeper first returns what it has, up to an empty frame.
func (g *Gauge) takeBack(conn net.Conn) error {
	if _, err := conn.Write([]byte{opKeep}); err != nil {
		return err
	}
	var earlier []metrics.Frame
	for range metrics.Tiers[0].Slots + 1 {
		f, err := ringfile.Read(conn)
		if err != nil {
			return err
		} else if len(f.Subjects) == 0 {
			break
		}
		earlier = append(earlier, f)
	}
	if earlier != nil {
		offer(g.writes, write{earlier: earlier})
	}
	return nil
}

// keep is the other side. It ends when the node has been silent for a while.
func (g *Gauge) keep(ctx context.Context, conn net.Conn, node string) error {
	ctx, cancel := context.WithTimeout(ctx, diskLimit)
	defer cancel()
	records, _ := fromDisk(ctx, g, func() (records []byte) { // without them it can still take new ones
		g.file(node).Each(0, 0, math.MaxInt64, func(f metrics.Frame) { records = ringfile.Append(records, f) })
		return records
	})
	if _, err := conn.Write(ringfile.Append(records, metrics.Frame{})); err != nil {
		return err
	}
	for {
		if err := conn.SetDeadline(time.Now().Add(6 * metrics.Interval)); err != nil {
			return err
		}
		f, err := ringfile.Read(conn)
		if err != nil {
			return err
		}
		offer(g.writes, write{node: node, frame: f})
	}
}
