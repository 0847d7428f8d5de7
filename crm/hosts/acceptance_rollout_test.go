package hosts_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

const appUnit = `[Service]
ExecStartPre=/bin/sh -c 'cat /etc/app.conf >>/run/starts; grep -q workers /etc/app.conf'
ExecStart=/bin/sleep 1d
`

// TestRollouts plays the manual, and then maintenance, commands and parameters.
func TestRollouts(t *testing.T) {
	alongside(t)
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1, Files: []hosts.File{{Path: "/etc/systemd/system/app.service", Data: []byte(appUnit)}}})
	c.configure("")
	manual, blocks := c.transcripts("rollouts.md", "\n")
	mustExec(t, c.lab, "n1", "sh", "-c", `printf %s "$0" >/app.hcl; crm -y apply /app.hcl`, blocks[0][2])
	story, err := os.ReadFile("testdata/rollouts.txt")
	c.must(err)
	c.play(append(manual, readTranscript(string(story))...))
}

// tlsSite comes before the certificate and the key that its check needs.
const tlsSite = `
file "/etc/nginx/nginx.conf" {
  check   = "nginx -t -q -c ${path}"
  reload  = [web]
  content = <<EOT
pid /run/nginx.pid;
events {}
http { server {
  listen 443 ssl;
  ssl_certificate /etc/tls/site.crt;
  ssl_certificate_key /etc/tls/site.key;
  return 200;
} }
EOT
}
resource "systemd" "web" {
  unit = "nginx.service"
  clone {}
}
`

// TestCertificateRenewal renews and rolls back a certificate and its key, and then applies a broken file, while a client
// sends HTTPS requests to every instance. The leader's machine is killed during each rollout.
func TestCertificateRenewal(t *testing.T) {
	needFiles(t, map[string]string{"/usr/sbin/nginx": "nginx-light", "/usr/bin/openssl": "openssl"})
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1, WithClient: true})
	c.asked.Stop()
	c.configure("")
	_, blocks := c.transcripts("rollouts.md", "## Renewing a certificate\n")
	prepare := func(host, name string) {
		mustExec(t, c.lab, host, "sh", "-c", `cd /; printf %s "$0" >tls.hcl
			openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$1 -keyout site.key -out site.crt`, tlsSite+blocks[0][2], name)
	}
	const apply = "crm -y apply /tls.hcl --secret tls-key=/site.key"
	prepare("n1", "old")
	mustExec(t, c.lab, "n1", "sh", "-c", apply+" && ! echo garbage | crm secret set tls-key")

	for _, step := range []struct {
		command, want string
		mayFail       int // instances
	}{
		{apply, "new", 0},
		{"crm -y rollback", "old", 0},
		// nginx accepts this file, but the unit cannot start with it.
		{`sed -i 's|^events.*|& daemon off;|; s/reload  =/restart =/' /tls.hcl; ` + apply, "old", 1},
	} {
		leader := c.await("all nodes are back", 2*time.Minute, c.whole).Cluster.Leader
		host := c.others(leader)[0]
		prepare(host, "new")
		stop := c.requestHTTPS(c.others(leader))
		before, err := c.client(host).Rollout(t.Context())
		c.must(err)
		mustExec(t, c.lab, host, "sh", "-c", step.command+" --no-wait")
		rollout := func(holds func(*apitypes.RollStatus) bool) func() bool {
			return func() bool {
				r, err := c.client(host).Rollout(t.Context())
				return err == nil && r.Latest != nil && !r.Due && (before.Latest == nil || r.Latest.ID > before.Latest.ID) && holds(r.Latest)
			}
		}
		c.until("the rollout has begun", rollout(func(*apitypes.RollStatus) bool { return true }))
		c.kill(leader)
		c.until("the rollout is over", rollout(func(r *apitypes.RollStatus) bool { return r.State != apitypes.RollRunning }))
		c.boot(leader)
		c.until("all instances serve the "+step.want+" certificate", func() bool {
			return !slices.ContainsFunc(c.lab.Hosts(), func(host string) bool {
				name, _ := c.certificateOn(host)
				return name != step.want
			})
		})
		if failures := stop(); len(failures) > step.mayFail {
			t.Errorf("%s: requests failed: %v", step.command, failures)
		}
	}
	c.awaitFinding("rollout-failed", 1)
}

// certificateOn sends one HTTPS request to a host, and returns the name in its certificate.
func (c *cluster) certificateOn(host string) (string, error) {
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, // the certificates are self-signed
		DialContext: func(ctx context.Context, network, address string) (conn net.Conn, err error) {
			err = hosts.Inside(c.lab.Init(hosts.Client), func() error {
				conn, err = new(net.Dialer).DialContext(ctx, network, address)
				return err
			})
			return conn, err
		},
	}}
	answer, err := client.Get("https://" + c.lab.Address(host, 0).String())
	if err != nil {
		return "", err
	}
	return answer.TLS.PeerCertificates[0].Subject.CommonName, answer.Body.Close()
}

// requestHTTPS sends requests to some hosts until stop is called, which returns the last failure of each host.
func (c *cluster) requestHTTPS(names []string) (stop func() map[string]error) {
	ctx, cancel := context.WithCancel(c.t.Context())
	failures, sent := map[string]error{}, 0
	var client sync.WaitGroup
	client.Go(func() {
		for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
			host := names[sent%len(names)]
			if _, err := c.certificateOn(host); err != nil {
				failures[host] = err
			}
			sent++
		}
	})
	return func() map[string]error {
		cancel()
		client.Wait()
		c.t.Logf("%d requests; %d instances had failures", sent, len(failures))
		return failures
	}
}
