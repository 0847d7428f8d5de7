package hosts_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

const prometheusConfig = `global: {scrape_interval: 2s, evaluation_interval: 1s}
rule_files: [/etc/alerts.yml]
scrape_configs:
  - {job_name: holdfast, static_configs: [{targets: ["10.77.0.11:9664", "10.77.0.12:9664", "10.77.0.13:9664"]}]}
`

// monitored adds the features that the Grafana dashboard shows beside a database.
const monitored = `
job "backup" { command = "/bin/false" }
resource "process" "web" {
  command = "/usr/local/bin/crm demo-web 0.0.0.0:8080"
  clone {}
  op "monitor" { interval = "10s" }
}
group "front" {
  resource "virtual_server" "lb" {
    listen  = "tcp:80"
    servers = web
    port    = 8080
    check "tcp" { interval = "2s" }
    op "monitor" { interval = "10s" }
  }
  resource "vip" "lb_ip" {
    ip = "10.77.0.102/24"
    op "monitor" { interval = "10s" }
  }
}`

// TestPrometheus evaluates the shipped alerts, without their delays, and the queries of the Grafana dashboard.
func TestPrometheus(t *testing.T) {
	alongside(t)
	for _, program := range []string{"prometheus", "redis-server"} {
		if _, err := exec.LookPath(program); err != nil {
			testenv.Missing(t, "needs the package %s", program)
		}
	}
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1, WithClient: true})
	read := func(path string) []byte {
		data, err := os.ReadFile("../../" + path)
		c.must(err)
		return data
	}
	rules := regexp.MustCompile(`(?m)^ +for: .*$`).ReplaceAll(read("packaging/monitoring/alerts.yml"), nil)
	c.must(c.lab.Install(hosts.Client, hosts.File{Path: "/etc/alerts.yml", Data: rules}, hosts.File{Path: "/etc/prometheus.yml", Data: []byte(prometheusConfig)}))
	mustExec(t, c.lab, hosts.Client, "sh", "-c", "setsid -f prometheus --config.file /etc/prometheus.yml --storage.tsdb.path /tmp/data >/tmp/log 2>&1")
	for _, host := range c.lab.Hosts() {
		mustExec(t, c.lab, host, "sysctl", "-w", "net.ipv4.ip_forward=1")
	}
	c.configure("\nmetrics-port = 9664\nfailure-timeout = \"10s\"\n", monitored, strings.ReplaceAll(string(read("examples/redis/redis.hcl")), "192.0.2.104", "10.77.0.101"))
	c.await("a primary with replicas", time.Minute, c.streams)
	mustExec(t, c.lab, "n1", "sh", "-ec", `for n in n1 n2 n3; do crm fence test $n; done
		cd /tmp; crm access issue app --role all; crm --certificate app.pem kv put a 1; crm kv put b 2
		crm metrics | promtool check metrics`)
	c.awaitSeries("sum(up) == 3 and sum(holdfast_health) == 0 and absent(ALERTS)")

	mustExec(t, c.lab, "n1", "sh", "-c", "crm job run backup || true")
	c.awaitSeries(`ALERTS{alertname="HoldfastJobFailed", name="backup"}`)

	primary := c.promoted("redis")
	c.faulty.SetFault(primary, hostagent.Fault{Hang: true})
	c.awaitSeries("holdfast_credential_expiry_timestamp_seconds")
	for _, other := range c.lab.Hosts() {
		if other != primary {
			c.must(c.apart(primary, other))
		}
	}
	c.awaitSeries(`ALERTS{alertname="HoldfastNodeLost", node="` + primary + `"}`)
	c.awaitSeries(`ALERTS{alertname="HoldfastDatabaseWithoutPrimary", resource="redis"}`)
	c.awaitSeries(`ALERTS{alertname="HoldfastNoQuorum"}`)
	c.faulty.SetFault(primary, hostagent.Fault{})
	c.awaitSeries(`ALERTS{alertname="HoldfastFailover"} and on () ALERTS{alertname="HoldfastNodeFenced"}`)
	c.awaitSeries(`absent(ALERTS{alertname=~"HoldfastNodeLost|HoldfastDatabaseWithoutPrimary"})`)

	mustExec(t, c.lab, c.promoted("redis"), "crm", "kv", "put", "c", "3")
	var grafana struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	c.must(json.Unmarshal(read("packaging/monitoring/grafana-dashboard.json"), &grafana))
	for _, panel := range grafana.Panels {
		for _, target := range panel.Targets {
			query := strings.NewReplacer("$job", "holdfast", "$__rate_interval", "5m").Replace(target.Expr)
			c.awaitSeries("last_over_time(((" + query + ") >= 0)[10m:1s])") // the comparison drops NaN
		}
	}
}

// awaitSeries waits until a query of the client's Prometheus returns data.
func (c *cluster) awaitSeries(query string) {
	c.t.Helper()
	ask := func(query string) string {
		out, _ := c.lab.Exec(c.t.Context(), hosts.Client, "curl", "-sS", "--noproxy", "*", "--data-urlencode", "query="+query, "http://127.0.0.1:9090/api/v1/query") // it may still be starting
		return out
	}
	if !testenv.Poll(func() bool { return strings.Contains(ask(query), `"value"`) }) {
		c.t.Fatalf("%s returns %s\nalerts: %s", query, ask(query), ask("ALERTS"))
	}
}
