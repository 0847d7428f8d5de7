package hosts_test

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// importImage makes an image of a web server that tells its host's name, without a registry. Its stop signal is
// SIGUSR1. It then keeps serving for longer than podman's default timeout, and logs whether its worker has survived.
const importImage = `set -e
mkdir -p /tmp/image/www; cd /tmp/image
cat >main <<'END'
trap '/busybox sleep 11; /busybox wget -qO- 127.0.0.1 && echo clean shutdown; exit' USR1
/busybox httpd -f -h /www &
wait
END
cp /usr/bin/busybox .; hostname >www/index.html; tar cf ../image.tar .
podman import -q --change 'CMD ["/busybox", "sh", "/main"]' --change 'STOPSIGNAL SIGUSR1' ../image.tar localhost/web`

// podmanFiles allow for hosts that are containers themselves.
var podmanFiles = []hosts.File{
	{Path: "/etc/containers/storage.conf", Data: []byte("[storage]\ndriver = \"vfs\"\nrunroot = \"/run/containers\"\ngraphroot = \"/var/lib/containers\"\n")},
	{Path: "/etc/containers/containers.conf", Data: []byte("[containers]\nlog_driver = \"journald\"\ndefault_ulimits = [\"nofile=1024:1024\", \"nproc=1024:1024\"]\n")},
}

// TestContainer: the template's container serves, comes back when it is killed, shuts down cleanly, leaves nothing where it stops,
// and fails over when its host is killed.
func TestContainer(t *testing.T) {
	alongside(t)
	for tool, from := range map[string]string{"podman": "podman", "busybox": "busybox-static", "catatonit": "catatonit"} {
		if _, err := exec.LookPath(tool); err != nil {
			testenv.Missing(t, "needs %s (package %s)", tool, from)
		}
	}
	c := newCluster(t, 2, podmanFiles...)
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "sh", "-c", importImage)
	}
	c.configure("")
	c.follow("containers.md", "Containers", "docker.io/library/nginx:stable", "localhost/web --var cgroups=disabled", "192.0.2.120", "10.77.0.100")
	serving := func() string {
		at := holder(c.await("the container runs", time.Minute, func(s *api.Status) bool { return c.settled(s) && holder(s, "app_ip") != "" }), "app_ip")
		answer, err := c.asked.AwaitAnswer(t.Context(), time.Now())
		if c.must(err); answer.Text != at {
			t.Fatalf("%q answers, and the address is on %s", answer.Text, at)
		}
		return at
	}
	first, began := serving(), time.Now()
	mustExec(t, c.lab, first, "podman", "kill", "app")
	c.await("the end is noticed", time.Minute, func(s *api.Status) bool { return len(s.Failures) > 0 })
	first = serving()
	t.Logf("a killed container: no answer for %s", ms(c.outage(began)))
	// 'crm top' measures the unit's control group.
	mustExec(t, c.lab, first, "sh", "-c", "grep /app-container.service /proc/$(pgrep -ox busybox)/cgroup")
	began = time.Now()
	mustExec(t, c.lab, first, "crm", "-y", "resource", "move", "app")
	if left := mustExec(t, c.lab, first, "sh", "-c", "podman ps -q; pgrep -x busybox || true"); left != "" || serving() == first {
		t.Errorf("left on %s: %q", first, left)
	}
	if log := mustExec(t, c.lab, first, "sh", "-c", "journalctl --sync; journalctl -o cat CONTAINER_NAME=app"); !strings.Contains(log, "clean shutdown") {
		t.Errorf("the container did not shut down cleanly: %q", log)
	}
	t.Logf("a move: no answer for %s", ms(c.outage(began)))

	lost := holder(c.await("either node can take over", time.Minute, c.readyToTakeOver), "app_ip")
	began = time.Now()
	c.kill(lost)
	c.await("the container fails over", time.Minute, func(s *api.Status) bool { return holder(s, "app_ip") == c.another(lost) })
	c.fencedFirst(lost, began)
	answer, err := c.asked.AwaitAnswer(t.Context(), time.Now())
	if c.must(err); answer.Text != c.another(lost) {
		t.Errorf("%q answers after %s was killed", answer.Text, lost)
	}
	t.Logf("a killed host: no answer for %s", ms(c.outage(began)))
}
