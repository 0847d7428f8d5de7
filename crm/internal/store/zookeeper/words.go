package zookeeper

import (
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Monitoring sends four letters in place of a frame, and parses the answer. So names and layout are ZooKeeper's.

// Version is the release of ZooKeeper whose protocol is served. Clients choose features by it.
const Version = "3.9.4-holdfast"

const notServing = "This ZooKeeper instance is not currently serving requests\n"

func isWord(first []byte) bool {
	return !slices.ContainsFunc(first, func(b byte) bool { return b < 'a' || b > 'z' })
}

// answerWord answers in one write, since some clients read only once.
func (c *conn) answerWord(word string, in io.Reader) {
	if _, err := io.WriteString(c.stream, c.textFor(word)); err == nil {
		// Closing with unread data resets the connection, and the answer may be lost.
		_ = c.stream.(interface{ CloseWrite() error }).CloseWrite()
		_ = c.stream.SetReadDeadline(time.Now().Add(time.Second))
		_, _ = io.CopyN(io.Discard, in, 4<<10)
	}
}

func (c *conn) textFor(word string) string {
	stats, view, tree := c.Stats(), c.store.Log.View(), c.store.Store().Tree
	switch {
	case word == "ruok":
		return "imok"
	case word == "envi":
		return fmt.Sprintf("Environment:\nzookeeper.version=%s\nhost.name=%s\nos.name=%s\nos.arch=%s\n", version(), view.SelfName, runtime.GOOS, runtime.GOARCH)
	case word == "isro" && stats.Serving:
		return "rw"
	case word == "isro":
		return "null"
	case !slices.Contains([]string{"srvr", "stat", "mntr", "conf"}, word):
		return word + " is not executed because it is not in the whitelist.\n"
	case !stats.Serving || !view.Quorum:
		return notServing
	case word == "conf":
		return fmt.Sprintf("clientPort=%d\nmaxClientCnxns=%d\nminSessionTimeout=%d\nmaxSessionTimeout=%d\nserverId=%d\n",
			c.socket.LocalAddr().(*net.TCPAddr).Port, c.core.MaxConns, settings.MinSessionTimeout, c.store.Settings().MaxSessionTimeout(), view.Self)
	case word == "mntr":
		return c.monitoring(stats, view, tree)
	}
	text := "Zookeeper version: " + version() + "\n"
	if word == "stat" {
		text += "Clients:\n" + c.clients() + "\n"
	}
	return text + fmt.Sprintf("Latency min/avg/max: %d/%.4f/%d\nReceived: %d\nSent: %d\nConnections: %d\nOutstanding: %d\nZxid: %#x\nMode: %s\nNode count: %d\n",
		stats.Quickest.Milliseconds(), meanLatency(stats), stats.Slowest.Milliseconds(), stats.Received, stats.Sent, stats.Conns, stats.Outstanding, tree.Zxid, mode(view), tree.Len()+znode.BuiltIn)
}

func version() string {
	var built time.Time
	if program, err := os.Stat("/proc/self/exe"); err == nil {
		built = program.ModTime()
	}
	return Version + built.UTC().Format(", built on 01/02/2006 15:04 MST")
}

func mode(v core.View) string {
	switch {
	case v.Leading:
		return "leader"
	case v.Named(v.SelfName).Voter:
		return "follower"
	}
	return "observer"
}

func meanLatency(s zkserve.Stats) float64 {
	return 1000 * s.TotalTime.Seconds() / float64(max(1, s.Answered))
}

func (s *Server) clients() string {
	var lines strings.Builder
	s.do(func(time.Time) {
		for _, c := range s.core.Conns() {
			fmt.Fprintf(&lines, " /%s[1](queued=%d,recved=%d,sent=%d)\n", c.Address, c.Queued(), c.Received, c.Sent)
		}
	})
	return lines.String()
}

func (s *Server) monitoring(stats zkserve.Stats, view core.View, tree *znode.Tree) string {
	var lines strings.Builder
	line := func(name string, value any) { fmt.Fprintf(&lines, "zk_%s\t%v\n", name, value) }
	followers, synced := 0, 0
	for _, m := range view.Members {
		if m.ID != view.Self && m.Voter && !m.Witness {
			if followers++; m.State == core.Up {
				synced++
			}
		}
	}
	line("version", version())
	line("server_state", mode(view))
	line("avg_latency", fmt.Sprintf("%.4f", meanLatency(stats)))
	line("max_latency", stats.Slowest.Milliseconds())
	line("min_latency", stats.Quickest.Milliseconds())
	line("packets_received", stats.Received)
	line("packets_sent", stats.Sent)
	line("num_alive_connections", stats.Conns)
	line("outstanding_requests", stats.Outstanding)
	line("znode_count", tree.Len()+znode.BuiltIn)
	line("watch_count", stats.Watches)
	line("ephemerals_count", tree.EphemeralCount())
	line("approximate_data_size", tree.Bytes())
	line("global_sessions", tree.SessionCount())
	if line("uptime", time.Since(s.begun).Milliseconds()); view.Leading {
		line("followers", followers)
		line("synced_followers", synced)
	}
	return lines.String()
}
