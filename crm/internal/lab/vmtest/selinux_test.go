package vmtest

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/image"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

const selinuxCluster = `cluster "prod" { failure-timeout = "15s" }
defaults "resource" { resource-stickiness = 100 }
defaults "op" { timeout = "100s" }
fence "fence_hosts" "power" {
  targets = [n1]
  socket  = "/var/lib/hosts/fence.sock"
  op "monitor" { interval = "60s" }
}
file "/etc/hosts" { content = "127.0.0.1 localhost\n10.77.0.11 n1\n10.77.0.100 www\n" }
`

// TestSELinux follows the README with the deb, on a guest that has firewalld and enforces Debian's SELinux policy.
func TestSELinux(t *testing.T) {
	const repository = "../../../../"
	l := newLab(t)
	packages := []string{"apt", "firewalld", "nginx-light", "selinux-policy-default"} // 'make soak' builds this image
	options := " --package " + strings.Join(packages, " --package ")
	debs, _ := filepath.Glob(repository + "dist/holdfast_*_" + runtime.GOARCH + ".deb")
	if i, err := image.Find(packages); err != nil || !i.Cached || len(debs) != 1 {
		testenv.Missing(t, "needs 'make dist' and 'crm lab image%s'", options)
	}
	readme, err := os.ReadFile(repository + "README.md")
	l.check(err)
	web := strings.ReplaceAll(string(regexp.MustCompile(`(?s)group "web".*?\n}\n`).Find(readme)), "10.0.0.", "10.77.0.")

	l.must("up --vm --no-cluster --nodes 1 --disk /dev/vg/www:64:ext4" + options)
	l.must("copy", debs[0], "n1:/root/holdfast.deb")
	l.must("copy", l.file("cluster.hcl", selinuxCluster+web), "n1:/root/cluster.hcl")
	l.step("the package installs and forms a cluster", func(l testLab) {
		l.expect(0, `\AEnforcing\z`, "exec n1 getenforce")
		l.Log(l.shell("n1", `ln -sf /usr/bin/crm /usr/local/bin/crm
			apt-get install -qy /root/holdfast.deb
			crm cluster init prod --address 10.77.0.11
			ps -o label,args -C crm`))
	})
	l.step("the firewalld service opens the port", func(l testLab) {
		l.must("copy /etc/protocols n1:/etc/") // firewalld needs this file, but does not depend on its package
		// Debian 12's policy denies firewalld's replies to firewall-cmd.
		l.shell("n1", `mkdir /etc/systemd/system/firewalld.service.d
			printf '[Service]\nTimeoutStartSec=infinity\n' >/etc/systemd/system/firewalld.service.d/emulation.conf
			firewall-offline-cmd --add-service=holdfast --add-service=http
			systemctl daemon-reload; systemctl start firewalld`)
		l.await("firewalld rejects connections to other ports", func() bool {
			out, _ := l.try("exec client bash -c", "</dev/tcp/10.77.0.11/7414")
			return strings.Contains(out, "No route to host") && strings.Contains(l.must("exec n1 nft list ruleset"), "udp dport 7413")
		})
		l.must("exec client bash -c", "</dev/tcp/10.77.0.11/7413")
	})
	l.step("the confined web server answers", func(l testLab) {
		l.Log(l.shell("n1", `mkdir -p /srv/www; sed -i 's|/var/www/html|/srv/www|' /etc/nginx/sites-available/default
			mount /dev/vg/www /srv/www; echo hello >/srv/www/index.html; restorecon -R /srv/www; umount /srv/www
			crm apply -y /root/cluster.hcl; crm status`))
		l.expect(0, `\Ahello\z`, "exec client curl -sS --noproxy * http://10.77.0.100/")
		l.expect(0, ":httpd_t:", "exec n1 ps -o label -C nginx")
	})
	l.step("a managed file keeps its label", func(l testLab) {
		l.expect(0, `www\nsystem_u:object_r:net_conf_t:s0$`, "exec n1 sh -ec", "cat /etc/hosts; stat -c %C /etc/hosts")
	})
	l.step("commands run and the service stops", func(l testLab) {
		l.expect(0, "Enforcing", "exec n1 crm run --on @all -- getenforce")
		l.shell("n1", "crm -y resource stop web; ! mountpoint /srv/www")
	})
}
