package check

import (
	"io"
	"net"
	"os/exec"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestChecksGetNobodyBlockedByMariaDB(t *testing.T) {
	if _, err := exec.LookPath("mariadbd"); err != nil {
		testenv.Missing(t, "needs MariaDB (package mariadb-server)")
	}
	if !isolated(t) {
		return
	}
	dir, at := t.TempDir(), &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 3306}
	cert, socket := certify(t, dir), "--socket="+dir+"/socket"
	options := []string{"--no-defaults", "--user=root", "--datadir=" + dir + "/data", "--innodb-log-file-size=4M", "--innodb-buffer-pool-size=8M"}
	run(t, nil, append(append([]string{"mariadb-install-db"}, options...), "--skip-test-db", "--force")...)
	s := launch(t, nil, append(append([]string{"mariadbd"}, options...), socket, "--max-connect-errors=5", "--ssl-cert="+cert, "--ssl-key="+cert)...)
	s.await(t, "ready for connections")
	sql := func(text string) { run(t, nil, "mariadb", "--no-defaults", socket, "-e", text) }
	expect(t, at, "mysql", "ok: the server accepts logins") // no account is for this host
	sql("CREATE USER app IDENTIFIED BY 'right'")

	// A good login resets the server's count, so each kind has its own round.
	const login, trust = "mysql user=app password=secret:right", " tls=true host=example.com ca-file="
	for text, want := range map[string]string{
		"tcp":                               "ok: connected",
		"mysql":                             "ok: the server accepts logins",
		"mysql" + trust + cert:              "ok: the server accepts logins",
		"mysql tls=true insecure=true":      "ok: the server accepts logins",
		"mysql tls=true host=example.com":   "failed: unknown CA",
		login:                               "ok: logged in",
		login + trust + cert:                "ok: logged in",
		login + " tls=true ca-file=" + cert: "failed: set host to a name in the certificate",
		login + ` query="SELECT @@read_only" expect=0`: `ok: returned "0"`,
		login + ` query="SELECT 'a'" expect=b`:         `failed: returned "a", not "b"`,
		login + ` query="SELECT nothing"`:              "failed: Unknown column",
		"mysql user=app password=secret:wrong":         "unable: Access denied",
		"mysql user=app password=secret:missing":       "unable: no such secret",
	} {
		for range 20 {
			expect(t, at, text, want)
		}
		expect(t, at, login, "ok: logged in")
	}

	// A server that is paused finds the connections of all that time in its queue.
	_ = s.Signal(syscall.SIGSTOP)
	var status syscall.WaitStatus
	_, _ = syscall.Wait4(s.Pid, &status, syscall.WUNTRACED, nil)
	for range 20 {
		expect(t, at, "mysql timeout=10ms", "failed: no answer")
	}
	_ = s.Signal(syscall.SIGCONT)
	expect(t, at, "mysql", "ok: the server accepts logins")
	expect(t, at, login, "ok: logged in")

	// This server does block a host that connects and leaves.
	for range 6 {
		conn, err := net.DialTCP("tcp", nil, at)
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.CloseWrite()
		_, _ = io.Copy(io.Discard, conn)
		conn.Close()
	}
	expect(t, at, "mysql", "failed: is blocked")
}
