package hosts_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

const (
	// oldZooKeeper is the ensemble from which ClickHouse moves in. It runs on n1.
	oldZooKeeper = "dataDir=/old\nclientPortAddress=10.77.0.11\nclientPort=2182\nadmin.enableServer=false\n"

	// clickHouseConf takes the host's name, and the host and port of ZooKeeper.
	clickHouseConf = `<yandex>
  <listen_host>0.0.0.0</listen_host>
  <interserver_http_host>%s</interserver_http_host>
  <zookeeper><node><host>%s</host><port>%d</port></node></zookeeper>
</yandex>`
	// clickHouseUnit starts it again: ClickHouse ends if it finds no ZooKeeper at its start.
	clickHouseUnit = "[Service]\nRestart=always\nRestartSec=2\n"
	// clickHouseTable takes the host's name.
	clickHouseTable = `CREATE TABLE written (id UInt32) ENGINE = ReplicatedMergeTree('/clickhouse/written', '%s') ORDER BY id`
)

// TestClickHouse fills a replicated table with Debian's ZooKeeper, and moves it in. Then the two hosts are killed
// in turn under a writing client. No confirmed row is lost, and the replicas end up equal.
func TestClickHouse(t *testing.T) {
	onlyLong(t)
	needFiles(t, map[string]string{zkJar: "zookeeper", "/usr/sbin/clickhouse-server": "clickhouse-server"})
	c := zkCluster(t, 2, []string{zkBlock, `options { fencing-action = "off" }`},
		hosts.File{Path: "/zoo.cfg", Data: []byte(oldZooKeeper)},
		hosts.File{Path: "/etc/systemd/system/clickhouse-server.service.d/restart.conf", Data: []byte(clickHouseUnit)})
	t.Cleanup(func() {
		for _, name := range c.lab.Hosts() {
			if t.Failed() && c.lab.On(name) {
				t.Logf("%s:\n%s", name, mustExec(t, c.lab, name, "sh", "-c",
					"journalctl -n 20 -u clickhouse-server -u old; grep -hs '^20' /var/log/clickhouse-server/*.err.log | tail -n 30"))
			}
		}
	})
	on := func(name string) clickHouse { return clickHouseAt(fromClient(c.lab), c.lab.Address(name, 0).String()) }
	start := func(zooKeeper string, port int) {
		for _, name := range c.lab.Hosts() {
			c.must(c.lab.Install(name, hosts.File{Path: "/etc/clickhouse-server/config.d/ha.xml", Data: fmt.Appendf(nil, clickHouseConf, name, zooKeeper, port)}))
			mustExec(t, c.lab, name, "systemctl", "enable", "--now", "clickhouse-server")
		}
	}
	mustExec(t, c.lab, "n1", "sh", "-c", "systemd-run --unit old java "+smallJVM+" -cp "+zkJar+" org.apache.zookeeper.server.ZooKeeperServerMain /zoo.cfg")
	start("n1", 2182)
	for _, name := range c.lab.Hosts() {
		c.until(name+" has the table", func() bool {
			_, err := on(name).query(t.Context(), fmt.Sprintf(clickHouseTable, name))
			return err == nil
		})
	}

	attempts := 0
	w := writeRows(c.lab, func(context.Context, dialer) (rows, error) {
		attempts++
		return on(c.lab.Hosts()[attempts%2]), nil
	})
	defer w.stop()
	confirmed := func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return len(w.ids)
	}
	writes := func(count int) {
		had := confirmed()
		c.until("the client writes", func() bool { return confirmed() >= had+count })
	}
	writes(40)
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "systemctl", "stop", "clickhouse-server")
	}
	t.Logf("after %d rows: %s", confirmed(), mustExec(t, c.lab, "n1", "crm", "zk", "import", "10.77.0.11:2182"))
	mustExec(t, c.lab, "n1", "systemctl", "stop", "old")
	start("127.0.0.1", 2181)

	for round := range rounds() {
		for _, name := range c.lab.Hosts() {
			c.until(name+" replicates", func() bool {
				out, _ := on(name).query(t.Context(), "SELECT active_replicas FROM system.replicas WHERE NOT is_readonly AND NOT is_session_expired")
				return slices.Equal(out, []string{"2"})
			})
		}
		writes(20)
		victim, killed := c.lab.Hosts()[round%2], time.Now()
		c.kill(victim)
		c.await(victim+" is fenced", time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, killed) })
		writes(20)
		t.Logf("%s killed: no row for %s", victim, ms(w.outage(killed)))
		c.boot(victim)
		c.await(victim+" is back", 2*time.Minute, func(s *api.Status) bool { return !c.endQuarantine(s) && c.mayFail(s) })
	}
	w.stop()
	<-w.done
	c.until("the replicas are equal", func() bool {
		one, err := on("n1").all(t.Context())
		other, _ := on("n2").all(t.Context())
		return err == nil && slices.Equal(one, other) && len(one) >= confirmed()
	})
	if w.lost(t) > 0 {
		t.Error("confirmed rows are lost")
	}
}

// clickHouse is one server, asked by HTTP.
type clickHouse struct {
	client *http.Client
	url    string
}

func clickHouseAt(dial dialer, address string) clickHouse {
	return clickHouse{&http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: 30 * time.Second}, "http://" + address + ":8123/"}
}

func (s clickHouse) query(ctx context.Context, sql string) ([]string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url, strings.NewReader(sql))
	if err != nil {
		return nil, err
	}
	answer, err := s.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		return nil, errors.New(string(text))
	}
	return strings.Fields(string(text)), err
}

// add takes its time, because each insert makes a part that has to be fetched and merged.
func (s clickHouse) add(ctx context.Context, id int) error {
	_, err := s.query(ctx, fmt.Sprintf("INSERT INTO written SELECT toUInt32(%d + sleep(0.1))", id))
	return err
}

func (s clickHouse) all(ctx context.Context) ([]string, error) {
	return s.query(ctx, "SELECT id FROM written ORDER BY id")
}

func (clickHouse) close(context.Context) {}
