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

	"github.com/prometheus/procfs"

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
	if c.writeAnswer(word) == nil {
		// Closing with unread data resets the connection, and the answer may be lost.
		_ = c.stream.(interface{ CloseWrite() error }).CloseWrite()
		_ = c.stream.SetReadDeadline(time.Now().Add(time.Second))
		_, _ = io.CopyN(io.Discard, in, 4<<10)
	}
}

func (c *conn) writeAnswer(word string) error {
	if slices.Contains(settings.RestrictedWords, word) {
		select {
		case c.listings <- struct{}{}:
			defer func() { <-c.listings }()
		case <-c.life.Done():
			return c.life.Err()
		}
	}
	_, err := io.WriteString(c.stream, c.textFor(word))
	return err
}

// notWhitelisted is ZooKeeper's refusal. Clients look for it in an answer of one line.
const notWhitelisted = " is not executed because it is not in the whitelist."

func (c *conn) textFor(word string) string {
	stats, view, restricted := c.Stats(), c.store.Log.View(), slices.Contains(settings.RestrictedWords, word)
	switch {
	case restricted && !c.Local && !c.store.Settings().EnablesWord(word):
		return word + notWhitelisted + " Use the 'local' address, or add it to four-letter-words in the zookeeper block.\n"
	case !restricted && !slices.Contains(settings.PublicWords, word):
		return word + notWhitelisted + " Holdfast does not support it; use 'crm kv status', 'crm zk' or the node's log.\n"
	case word == "ruok":
		return "imok"
	case word == "gtmk": // nothing is traced
		return "0"
	case word == "envi":
		return fmt.Sprintf("Environment:\nzookeeper.version=%s\nhost.name=%s\nos.name=%s\nos.arch=%s\n", version(), view.SelfName, runtime.GOOS, runtime.GOARCH)
	case word == "isro" && stats.Serving:
		return "rw"
	case word == "isro":
		return "null"
	case !stats.Serving || !view.Quorum:
		return notServing
	}
	return c.report(word, stats, view, c.store.Store().Tree)
}

// report answers the commands that need a node with quorum.
func (c *conn) report(word string, stats zkserve.Stats, view core.View, tree *znode.Tree) string {
	switch word {
	case "conf":
		return fmt.Sprintf("clientPort=%d\ntickTime=%d\nmaxClientCnxns=%d\nminSessionTimeout=%d\nmaxSessionTimeout=%d\nserverId=%d\n",
			c.socket.LocalAddr().(*net.TCPAddr).Port, settings.MinSessionTimeout/2, c.core.MaxConns, settings.MinSessionTimeout, c.store.Settings().MaxSessionTimeout(), view.Self)
	case "mntr":
		return c.monitoring(stats, view, tree)
	case "dirs": // the tree has no files of its own
		return fmt.Sprintf("datadir_size: %d\nlogdir_size: %[1]d\n", tree.Bytes())
	case "hash": // as in a ZooKeeper whose digests are disabled
		return ""
	case "cons":
		return c.clients(true)
	case "dump":
		return c.dump(tree)
	case "wchs":
		return fmt.Sprintf("%d connections watching %d paths\nTotal watches:%d\n", stats.Watchers, stats.WatchedPaths, stats.Watches)
	case "wchc", "wchp":
		return c.watches(word == "wchp")
	case "srst":
		c.do(func(time.Time) { c.core.ResetStats() })
		return "Server stats reset.\n"
	case "crst":
		c.do(func(time.Time) { c.core.ResetConnStats() })
		return "Connection stats reset.\n"
	}
	text := "Zookeeper version: " + version() + "\n"
	if word == "stat" {
		text += "Clients:\n" + c.clients(false)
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

func (s *Server) monitoring(stats zkserve.Stats, view core.View, tree *znode.Tree) string {
	var lines strings.Builder
	line := func(name string, value any) { fmt.Fprintf(&lines, "zk_%s\t%v\n", name, value) }
	voters, observers := countServers(view)
	line("version", version())
	line("server_state", mode(view))
	line("peer_state", peerStates[mode(view)]+" - broadcast")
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
	line("local_sessions", 0)
	line("quorum_size", voters.all)
	if open, limit, err := fileDescriptors(); err == nil {
		line("open_file_descriptor_count", open)
		line("max_file_descriptor_count", limit)
	}
	if line("uptime", time.Since(s.begun).Milliseconds()); view.Leading {
		line("learners", voters.up-1+observers.up)
		line("followers", voters.all-1)
		line("synced_followers", voters.up-1)
		line("synced_non_voting_followers", 0)
		line("synced_observers", observers.up)
		line("pending_syncs", stats.PendingSyncs)
	}
	return lines.String()
}

var peerStates = map[string]string{"leader": "leading", "follower": "following", "observer": "observing"}

type serverCount struct{ all, up int }

// countServers counts the members that serve clients, including this node.
func countServers(view core.View) (voters, observers serverCount) {
	for _, m := range view.Members {
		if m.Witness {
			continue
		}
		count := &observers
		if m.Voter {
			count = &voters
		}
		if count.all++; m.State == core.Up || m.ID == view.Self {
			count.up++
		}
	}
	return voters, observers
}

func fileDescriptors() (open int, limit uint64, err error) {
	self, err := procfs.Self()
	if err != nil {
		return 0, 0, err
	}
	limits, err := self.Limits()
	if err == nil {
		open, err = self.FileDescriptorsLen()
	}
	return open, limits.OpenFiles, err
}
