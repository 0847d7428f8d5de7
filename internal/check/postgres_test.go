package check

import (
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestPostgresPassesOnlyWhileItTakesClients(t *testing.T) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(found) == 0 {
		testenv.Missing(t, "needs PostgreSQL (package postgresql)")
	}
	if !isolated(t) {
		return
	}
	dir, at, owner := t.TempDir(), &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 5432}, &syscall.Credential{Uid: 65534, Gid: 65534}
	cert, data := certify(t, dir), dir+"/data"
	run(t, nil, "sh", "-ec", "echo right > $0/password; chown -R 65534 $0; chmod 755 $0/..", dir)
	run(t, owner, found[0], "--no-sync", "--locale=C", "--auth=scram-sha-256", "--username=app", "--pwfile="+dir+"/password", data)
	postgres := []string{
		filepath.Join(filepath.Dir(found[0]), "postgres"), "-D", data, "-k", dir, "-h", "127.0.0.1", "--fsync=off",
		"--ssl=on", "--ssl-cert-file=" + cert, "--ssl-key-file=" + cert, "--hot-standby=off",
	}
	s := launch(t, owner, postgres...)
	s.await(t, "ready to accept connections")

	const login, trust = "postgres user=app password=secret:right", " tls=true host=example.com ca-file="
	for text, want := range map[string]string{
		"tcp": "ok: connected", "postgres": "ok: the server accepts logins", "postgres" + trust + cert: "ok: the server accepts logins",
		login: "ok: logged in", login + trust + cert: "ok: logged in",
		login + ` query="SELECT pg_is_in_recovery()" expect=f`: `ok: returned "f"`,
		login + ` query="SELECT pg_is_in_recovery()" expect=t`: `failed: returned "f", not "t"`,
	} {
		expect(t, at, text, want)
	}
	expect(t, at, login+" query=nonsense", "failed: syntax error")
	if logged := s.await(t, "syntax error"); len(logged) > 0 {
		t.Errorf("good checks have left in the log: %q", logged)
	}
	expect(t, at, "postgres user=app password=secret:wrong", "unable: password authentication failed")
	expect(t, at, login+" database=none", "failed: does not exist")
	expect(t, at, "postgres tls=true host=example.com", "failed: unknown CA")
	expect(t, at, login+" tls=true host=example.com", "failed: unknown CA")

	client, err := pgconn.Connect(t.Context(), "host=127.0.0.1 user=app password=right database=postgres")
	if err != nil {
		t.Fatal(err)
	}
	_ = s.Signal(syscall.SIGTERM) // it waits for that client
	s.await(t, "smart shutdown")
	expect(t, at, "tcp", "ok: connected")
	expect(t, at, "postgres", "failed: shutting down")
	expect(t, at, login, "failed: shutting down")
	client.Close(t.Context())
	for range s.log {
	}
	_, _ = s.Wait()
	expect(t, at, login, "failed: connection refused")

	if err := os.WriteFile(data+"/standby.signal", nil, 0o644); err != nil { // it stays in its recovery
		t.Fatal(err)
	}
	launch(t, owner, postgres...).await(t, "entering standby mode")
	expect(t, at, "postgres", "failed: the database system is")
	expect(t, at, login, "failed: the database system is")
}
