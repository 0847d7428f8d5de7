package adopt

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

var stoppedRemote = slices.Concat(
	resource(`<primitive id="far" class="ocf" provider="pacemaker" type="remote">
<meta_attributes id="far-meta"><nvpair id="far-role" name="target-role" value="Stopped"/></meta_attributes></primitive>`),
	[]string{
		"</status>", `<node_state id="far" uname="far" remote_node="true" in_ccm="false"/></status>`,
		"</constraints>", `<rsc_location id="cli-prefer-far" rsc="far" node="n1" score="INFINITY"/>
<rsc_location id="cli-ban-web-on-far" rsc="web" node="far" score="-INFINITY"/></constraints>`,
	})

func TestAStoppedRemoteNodeIsAdopted(t *testing.T) {
	m := newMachine(t, running(t, stoppedRemote...))
	if out, err := m.Forward(t.Context()); !errors.Is(err, errDeclined) || slices.Contains(out.Survey.Nodes, "far") {
		t.Fatalf("got %v", err)
	}
	tr, err := m.translate(m.cib)
	if err != nil {
		t.Fatal(err)
	}
	if text := string(tr.Text); !strings.Contains(text, "node \"far\" {\n  kind = \"remote\"\n}") || !strings.Contains(text, "cli-ban-web-on-far") {
		t.Errorf("the node or its ban is missing:\n%s", text)
	}
	for _, r := range tr.settings.Rules {
		if r.Node == "far" || r.Resource == "far" {
			t.Errorf("%s became a setting", r.ID)
		}
	}
}

func TestARemoteNodeThatIsStillConnectedStopsTheAdoption(t *testing.T) {
	m := newMachine(t, running(t, slices.Concat(stoppedRemote, []string{"<lrm_resources>", `<lrm_resources>
<lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
<lrm_rsc_op id="far_last_0" operation="start" call-id="90" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x"/></lrm_resource>`})...))
	m.Force = true
	if _, err := m.Forward(t.Context()); err == nil || !strings.Contains(err.Error(), "remote node far must be stopped") || m.calls != nil {
		t.Errorf("got %v, after the calls %q", err, m.calls)
	}
}
