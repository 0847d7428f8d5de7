package hosts_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// muteServer answers until it gets SIGUSR1. From then on it accepts connections and says nothing.
const muteServer = `import signal, socket
mute, held = [], []
signal.signal(signal.SIGUSR1, lambda *_: mute.append(1))
server = socket.create_server(("127.0.0.1", 8082))
while True:
    conn, _ = server.accept()
    conn.recv(4096)
    if mute:
        held.append(conn)
    else:
        conn.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
        conn.close()
`

// checked are services with checks, all on n1. The slow one needs three intervals to answer.
const checked = `
locals { interval = %q }
group "service" {
  prefers = [n1]
  resource "vip" "address" { ip = "10.77.0.100/24" }
  resource "process" "bystander" {
    command = "/usr/local/bin/crm demo-web 10.77.0.100:8080"
    check "http" {
      address  = "10.77.0.100:8080"
      interval = local.interval
    }
  }
}
resource "systemd" "nginx" {
  prefers = [n1]
  unit    = "nginx.service"
  check "http" {
    status   = ["200-499"]
    interval = local.interval
  }
}
resource "systemd" "pg" {
  prefers = [n1]
  unit    = "postgresql@%s-main.service"
  check "exec" {
    command  = "psql -XAtc 'select 1'"
    user     = "postgres"
    interval = local.interval
  }
}
resource "process" "slow" {
  prefers    = [n1]
  command    = "sh -c 'sleep %d; exec /usr/local/bin/crm demo-web 127.0.0.1:8081'"
  kill-after = "1s"
  check "http" {
    port     = 8081
    interval = local.interval
  }
}
resource "process" "mute" {
  prefers = [n1]
  command = "/usr/bin/python3 /usr/local/lib/mute.py"
  check "http" {
    port     = 8082
    interval = local.interval
  }
}`

// TestHungServices: four services hang at once while their processes live. Each is noticed by its
// check and restarted once, and the service beside them is left alone.
func TestHungServices(t *testing.T) {
	alongside(t)
	installed, _ := filepath.Glob("/etc/postgresql/*/main")
	if _, err := os.Stat("/usr/bin/python3"); err != nil || len(installed) == 0 {
		testenv.Missing(t, "needs the packages postgresql and python3")
	}
	const interval = 3 * time.Second
	version := filepath.Base(filepath.Dir(installed[0]))
	quickly := []byte("[Service]\nTimeoutStopSec=2s\n")
	c := newCluster(t, 2,
		hosts.File{Path: "/usr/local/lib/mute.py", Data: []byte(muteServer)},
		hosts.File{Path: "/etc/systemd/system/nginx.service.d/stop.conf", Data: quickly},
		hosts.File{Path: "/etc/systemd/system/postgresql@.service.d/stop.conf", Data: quickly})
	c.configure("", fmt.Sprintf(checked, interval, version, int(3*interval.Seconds())))
	hung := []string{"mute", "nginx", "pg", "slow"}
	serve := func(s *api.Status) bool {
		return c.settled(s) && !slices.ContainsFunc(hung, func(name string) bool { return holder(s, name) != "n1" || !c.passes("n1", name) })
	}
	if s := c.await("all services answer", 2*time.Minute, serve); len(s.Failures) > 0 {
		t.Fatalf("a slow start counted as a failure: %+v", s.Failures)
	}
	for _, name := range hung {
		c.awaitLogged("n1", "a health check has passed.*resource="+name, time.Now().Add(-time.Hour))
	}

	began := time.Now()
	mustExec(t, c.lab, "n1", "sh", "-c", `systemctl kill -s STOP nginx postgresql@$0-main
kill -STOP $(head -n 1 /run/holdfast/processes/slow.pid); kill -USR1 $(head -n 1 /run/holdfast/processes/mute.pid)`, version)
	noticed := map[string]time.Duration{}
	c.await("all four are noticed", time.Minute, func(s *api.Status) bool {
		for _, f := range s.Failures {
			if _, known := noticed[f.Resource]; !known && strings.Contains(f.Reason, "no answer within") {
				noticed[f.Resource] = time.Since(began)
			}
		}
		return len(noticed) >= len(hung)
	})
	s := c.await("all services answer again", 2*time.Minute, serve)
	t.Logf("with an interval of %v noticed after %v; all answer again after %s", interval, noticed, ms(time.Since(began)))
	for _, name := range hung {
		if after, ok := noticed[name]; !ok || after > limit(3*interval) {
			t.Errorf("%s: noticed after %v", name, after)
		}
	}
	if _, failed := noticed["bystander"]; failed || len(s.FenceLog) > 0 || len(c.spans("n1", onAddress)) != 1 {
		t.Errorf("others suffered: failures %+v, fencings %+v", s.Failures, s.FenceLog)
	}
}

// passes runs the checks of a resource once.
func (c *cluster) passes(host, resource string) bool {
	client := c.client(host)
	defer client.Close()
	results, err := client.RunChecks(c.t.Context(), resource)
	return err == nil && !slices.ContainsFunc(results, func(r api.CheckResult) bool { return r.Result != api.CheckPassed })
}
