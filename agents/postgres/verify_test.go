package postgres

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestReplicationVerifiesCertificates(t *testing.T) {
	w := newTown(t)
	o, _ := ownerOf(w.user)
	for name, addresses := range map[string]string{"good": "IP:127.0.0.1,IP:127.0.0.2", "other": "IP:127.0.0.9"} {
		path := filepath.Join(w.dir, name)
		if _, err := o.Tell(t.Context(), "sh", "-ec", `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$2 -addext subjectAltName=$1 -keyout $0.key -out $0.crt
			cat $0.crt >>$3`, path, addresses, name, filepath.Join(w.dir, "ca.crt")); err != nil {
			t.Fatal(err)
		}
	}
	for node, name := range map[string]string{"n1": "good", "n2": "good", "n3": "other"} {
		w.configure(node, strings.ReplaceAll("ssl = on\nssl_cert_file = '$.crt'\nssl_key_file = '$.key'", "$", filepath.Join(w.dir, name)))
	}
	w.authority = filepath.Join(w.dir, "ca.crt")
	w.do("n1", agents.Start)
	w.do("n1", agents.Promote)
	for _, node := range []string{"n2", "n3"} {
		w.do(node, agents.Start)
		w.awaitStream("n1", node)
	}
	if source := w.ask("n2", "SELECT conninfo FROM pg_stat_wal_receiver"); !strings.Contains(source, "sslmode=verify-full") {
		t.Errorf("n2 streams with %s", source)
	}
	w.run("n1", agents.Monitor)
	w.says("n3", agents.Monitor, agents.Degraded, "certificate is valid for 127.0.0.9")
	w.code("n2", agents.OK)
}
