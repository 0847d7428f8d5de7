package dashboard

import (
	"crypto/tls"
	"fmt"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/browser"
)

// largeCluster has 100 nodes and 2,000 resources, each probed on all nodes.
func largeCluster(b *testing.B) (*cluster, string) {
	c := newCluster(b, 100)
	var text strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&text, "resource \"process\" \"service%d\" { command = \"/bin/service%[1]d\" }\n", i)
	}
	c.configure("large.hcl", unfenced+text.String(), "")
	server := httptest.NewTLSServer(c.as(admin))
	b.Cleanup(func() { c.pages.Close(); server.Close() })
	return c, server.URL
}

func processorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // the arguments are valid
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkLargeCluster measures the dashboard with 100 nodes and 2,000 resources. Run it with -benchtime 5x.
func BenchmarkLargeCluster(b *testing.B) {
	c, address := largeCluster(b)
	on := false
	change := func() { // as if a hundredth of the cluster had changed
		on = !on
		c.apply(state.Command{SetNode: &state.SetNode{Node: "n7", Maintenance: &on}})
	}
	b.Run("status", func(b *testing.B) {
		for b.Loop() {
			c.pages.server.Feed().Status()
		}
	})
	b.Run("browser", func(b *testing.B) {
		tab := browser.Start(b).NewTab()
		var cold, warm, script, ms float64
		view := func(sum *float64) {
			tab.Open(address)
			tab.Await(`performance.getEntriesByName("update").length && performance.getEntriesByName("first-contentful-paint").length`)
			tab.Eval(`Math.max(performance.getEntriesByType("navigation")[0].domContentLoadedEventEnd, performance.getEntriesByName("first-contentful-paint")[0].startTime)`, &ms)
			*sum += ms / float64(b.N)
		}
		for range b.N {
			tab.Open(address + "/ui/assets/icon.svg")
			change()
			view(&cold)
			view(&warm)
			tab.Eval(`window.worst = 0; new PerformanceObserver(l => l.getEntries().forEach(e => worst = Math.max(worst, e.duration))).observe({type: "measure"})`, nil)
			change()
			tab.See("#nodes li", "n7", map[bool]string{true: "Maintenance", false: "Online"}[on])
			tab.Await("worst > 0")
			tab.Eval("worst", &ms)
			script = max(script, ms)
		}
		b.ReportMetric(cold, "ms/first-view-after-change")
		b.ReportMetric(warm, "ms/first-view")
		b.ReportMetric(script, "ms/script-worst")
	})
	b.Run("200 pages", func(b *testing.B) {
		for range 200 { // they do not read, so that only the server's work is counted
			conn, err := tls.Dial("tcp", strings.TrimPrefix(address, "https://"), &tls.Config{InsecureSkipVerify: true})
			if err != nil {
				b.Fatal(err)
			}
			defer conn.Close()
			fmt.Fprintf(conn, "GET /ui/live?have=%s HTTP/1.1\r\nHost: test\r\n\r\n", c.pages.overview.current().Tag)
		}
		begun, used := time.Now(), processorTime()
		for range b.N { // a change each 30 s
			change()
			<-time.After(30 * time.Second)
		}
		b.ReportMetric(100*float64(processorTime()-used)/float64(time.Since(begun)), "%core")
	})
}
