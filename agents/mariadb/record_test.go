package mariadb

import (
	"os"
	"path/filepath"
	"testing"
)

func TestARenamedResourceKeepsItsPrimary(t *testing.T) {
	all, data := cluster(3), t.TempDir()
	a := New(Config{Cluster: all})
	if err := os.WriteFile(filepath.Join(data, "holdfast.replicated"), []byte("s1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := a.write(t.Context(), settings{name: "shop"}, Record{Primary: "n3", System: "s1"}); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct{ story, node, name, value, primary string }{
		{"the old resource still runs", "n2", "shop-server", "1", ""},
		{"it has stopped", "n2", "shop-server", "", "n3"},
		{"the new one has had a primary", "", "mariadb-store", `{"primary":"n2"}`, "n2"},
	} {
		_ = all.SetAttribute(t.Context(), x.node, x.name, x.value)
		if rec, err := a.record(settings{name: "store", data: data}); err != nil || rec.Primary != x.primary {
			t.Errorf("%s: %+v, %v", x.story, rec, err)
		}
	}

	// A rename is undone after the primary has moved.
	err := a.write(t.Context(), settings{name: "market", data: data}, Record{Primary: "n1", System: "s1"})
	if rec, _ := a.record(settings{name: "shop", data: data}); err != nil || rec.Primary != "n1" {
		t.Errorf("the old name has an outdated record: %+v, %v", rec, err)
	}
}
