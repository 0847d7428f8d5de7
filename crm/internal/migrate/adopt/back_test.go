package adopt

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestTheWayBackNeedsTheClustersCorosyncFile(t *testing.T) {
	list := func(entries ...string) string {
		return corosync + "nodelist {\n node {\n" + strings.Join(entries, "\n }\n node {\n") + "\n }\n}\n"
	}
	old := running(t)
	st, _ := adopted(t, old, "")
	for text, want := range map[string]string{
		list("name: n3", "name: n1", "name: n2"):                                              "",
		list("name: n1", "ring0_addr: 10.0.0.2", "ring0_addr: 10.0.0.3"):                      "",
		"\ufeff" + strings.ReplaceAll(list("name: N1", "name: n2", "name: n3"), "\n", "\r\n"): "",
		list("name: node1\nring0_addr: 127.0.0.1"):                                            "has the nodes node1, but the cluster has n1, n2, n3",
		list("name: n1", "name: n2"):                                                          "has the nodes n1, n2, but",
		list("name: n1", "name: n2", "name: n2"):                                              "has the nodes n1, n2, n2, but",
		corosync:                                                                              "lists no nodes",
		"nodelist {":                                                                          "not closed",
	} {
		m := newMachine(t, old)
		m.Pacemaker.Run = func(ctx context.Context, program string, args ...string) ([]byte, error) {
			if args[0] == "--empty" {
				return old.text, nil
			}
			return m.run(ctx, program, args...)
		}
		if err := os.WriteFile(m.Pacemaker.path(corosyncFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := m.export(t.Context(), &Survey{}, st, &marker{Back: true})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestPingIsDampenedAgain(t *testing.T) {
	m := newMachine(t, running(t, resource(`<primitive id="elsewhere" class="ocf" provider="pacemaker" type="ping"/>
<clone id="pings"><primitive id="ping" class="ocf" provider="pacemaker" type="ping"><instance_attributes id="p">
<nvpair id="p-1" name="name" value="uplink"/><nvpair id="p-2" name="dampen" value="30s"/></instance_attributes></primitive></clone>`)...))
	if _, err := m.rejoin(t.Context(), &record{Node: "n2", Attributes: map[string]string{"uplink": "1"}}); err != nil {
		t.Fatal(err)
	}
	want := []string{"crm_attribute --lifetime=reboot --node=n2 --name=uplink --update=1", "attrd_updater --update-delay --node=n2 --name=uplink --delay=30s"}
	if !slices.Equal(m.calls, want) {
		t.Errorf("got %q", m.calls)
	}
}
