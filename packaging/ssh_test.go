package packaging_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// nativePackage returns the path of the deb, and requires root and some programs besides sshd.
func nativePackage(t *testing.T, programs ...string) string {
	for _, program := range append(programs, "sshd", "systemd-nspawn") {
		if _, err := exec.LookPath(program); err != nil {
			testenv.Missing(t, "needs %s", program)
		}
	}
	debs, _ := filepath.Glob("../dist/holdfast_*_" + runtime.GOARCH + ".deb")
	if len(debs) != 1 || os.Geteuid() != 0 {
		testenv.Missing(t, "needs root and 'make dist'")
	}
	return debs[0]
}

// serveSSH starts sshd on all hosts. The key /srv/login of one machine is valid for every account.
func (m machines) serveSSH(from string) {
	key := m.sh(from, "ssh-keygen -q -t ed25519 -N '' -f /srv/login; cat /srv/login.pub")
	m.everywhere(`mkdir -p /run/sshd; echo '` + key + `' >/srv/authorized; ssh-keygen -q -t ed25519 -N '' -f /srv/key
/usr/sbin/sshd -f /dev/null -h /srv/key -o AuthorizedKeysFile=/srv/authorized -o StrictModes=no -o UsePAM=yes -o 'Subsystem=sftp internal-sftp'`)
}

// bareHosts boots hosts without Holdfast. n1 has the package in /srv/dist, and can log in to the others.
func bareHosts(t *testing.T, count, links int) machines {
	deb := nativePackage(t, "sudo", "nginx", "nft", "script")
	lab, err := hosts.New(t.Context(), hosts.Config{Count: count, Links: links, WithSystemd: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = lab.Close() })
	config := "BatchMode yes\nIdentityFile /srv/login\nUserKnownHostsFile /srv/known\nStrictHostKeyChecking accept-new\nLogLevel ERROR\n"
	if err := lab.Install("n1", hosts.File{Path: "/srv/dist/" + filepath.Base(deb), From: deb}, hosts.File{Path: "/root/.ssh/config", Data: []byte(config)}); err != nil {
		t.Fatal(err)
	}
	m := machines{lab, t}
	m.serveSSH("n1")
	return m
}

// expect runs a command on n1, and checks its exit code and output.
func (m machines) expect(command string, code int, patterns ...string) {
	m.t.Helper()
	m.checkLog(command, m.sh("n1", fmt.Sprintf("set +e; %s; test $? = %d", command, code)), patterns...)
}

func (m machines) block(host, rule string) (undo func()) {
	m.sh(host, "nft 'add table inet test; add chain inet test in { type filter hook input priority 0; }; add rule inet test in "+rule+"'")
	return func() { m.sh(host, "nft delete table inet test") }
}

func TestSetUpThroughSSH(t *testing.T) {
	m := bareHosts(t, 3, 1)
	m.sh("n1", `dpkg -i /srv/dist/*.deb; printf 'Host third\nHostName 10.77.0.13\nUser ops\nRequestTTY force\n' >>/root/.ssh/config`)
	m.sh("n3", `useradd -m -s /bin/bash ops; echo ops:hidden-word | chpasswd; echo 'printf Welcome' >/home/ops/.bashrc
echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ops`)

	const create = "crm cluster init prod --nodes n1,n2,third"
	m.expect(create+" --dry-run -o json", 0, `"10.77.0.11:7413"`, `"node": "n3"`, `"changed": false`)
	m.expect(create, 64, "copy /usr/bin/crm to /usr/bin/crm, join as n2 at 10.77.0.12:7413", "-y")
	m.expect(create+",stranger@n3 -y", 69, "stranger@n3: ssh failed.*Permission denied")
	undo := m.block("n3", "tcp dport 7413 drop")
	m.expect(create+" -y", 69, "third: .*10.77.0.13:7413.*open that port")
	undo()
	m.everywhere("test ! -e /var/lib/holdfast/identity; test $(uname -n) = n1 || test ! -e /usr/bin/crm")

	// The first run fails halfway, and the daemon of n1 stops too.
	undo = m.block("n1", "tcp dport 7413 reject")
	m.expect(create+" -y", 69, "n2: installing", "n2: joining cluster prod: 10.77.0.11:7413", "Repeat the command")
	undo()
	m.sh("n1", "systemctl stop holdfast")
	m.expect(create+" -y && crm status", 0, "n2 +join as n2", "has 3 members", "Online: . n1 n2 n3")
	m.expect(create, 0, "(?s)nothing to do.*nothing to do")
	m.expect("crm cluster init other --nodes n2 -y", 108, "already-member")

	// A package replaces the copied binary. Then the node moves to another cluster of the same name.
	m.sh("n1", "ssh n2 'cat >/srv/new.deb; dpkg -i /srv/new.deb && test ! -e /etc/systemd/system/holdfast.service' </srv/dist/*.deb")
	m.sh("n3", "crm cluster leave -y; systemctl stop holdfast; crm cluster init prod -F --no-start --address 10.77.0.13")
	m.expect("crm cluster add third -y -F", 108, "another cluster", "already-member")
	m.sh("n3", "crm cluster leave -y -F; rm /etc/systemd/system/holdfast.service; systemctl daemon-reload")

	// A join was interrupted after the machine saved its keys; later the machine loses them.
	m.sh("n1", "crm cluster token | ssh n3 crm cluster join - --no-start --address 10.77.0.13")
	m.expect("crm cluster add third -y", 0, "start the daemon", "has 3 members")
	m.sh("n3", "systemctl stop holdfast; rm -r /var/lib/holdfast; echo 'ops ALL=(ALL) ALL' >/etc/sudoers.d/ops")
	m.expect("crm cluster add n3 -y", 108, "crm cluster remove n3")
	m.awaitSuccess("n1", "crm cluster status | grep '^n3 ' | grep -w down")
	m.sh("n1", "crm cluster remove n3 -y")

	m.expect("crm cluster add ops@n3 -y", 77, "password")
	const typed = "echo %s | script -E never -qec 'crm cluster add ops@n3 -y --name spare --package /srv/dist/*.deb' /dev/null"
	m.expect(fmt.Sprintf(typed, "hidden-typo"), 77, "incorrect")
	m.expect(fmt.Sprintf(typed, "hidden-word"), 0, "spare", "has 3 members")
	m.sh("n3", `dpkg-query -W holdfast; test -z "$(find /var/tmp -maxdepth 1 -name 'holdfast-*.deb')"`)
	m.checkLog("the commands that sudo ran", m.sh("n3", "journalctl --all -o cat -t sudo | grep COMMAND="), "cluster join -")
	m.sh("n1", `test -z "$(find /tmp -maxdepth 1 -name 'crm-ssh-*')"`)
}

func TestSetUpFindsABlockedLink(t *testing.T) {
	m := bareHosts(t, 2, 2)
	m.sh("n1", "dpkg -i /srv/dist/*.deb")
	const create = "crm cluster init prod --nodes n2 --link eth0,eth1 --port 7500 -y"
	undo := m.block("n2", "iifname eth1 udp dport 7500 drop")
	m.expect(create, 124, "10.77.0.12:7500, 10.77.1.12:7500", "UDP")
	undo()
	m.expect(create, 0, "has 2 members")
}

func (m machines) awaitSuccess(host, script string) {
	m.t.Helper()
	testenv.Await(m.t, script, func() bool {
		_, err := m.Exec(m.t.Context(), host, "sh", "-ec", script)
		return err == nil
	})
}
