package cib

import (
	"fmt"
	"strings"
	"testing"
)

// largeStatus is the CIB of a cluster that remembers one operation of each
// resource on each node.
func largeStatus(nodes, resources int) string {
	var b strings.Builder
	b.WriteString("<cib><configuration/><status>\n")
	for n := range nodes {
		fmt.Fprintf(&b, "<node_state id='%d' uname='n%d' in_ccm='true' crmd='online'><lrm id='%d'><lrm_resources>\n", n, n, n)
		for r := range resources {
			fmt.Fprintf(&b, `<lrm_resource id="r%d" type="Dummy" class="ocf" provider="pacemaker"><lrm_rsc_op id="r%d_last_0" operation_key="r%d_monitor_0"`+
				` operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="5:1:7:11111111-2222-3333-4444-555555555555"`+
				` transition-magic="0:7;5:1:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="n%d" call-id="%d" rc-code="7" op-status="0" interval="0"`+
				` last-rc-change="1700000000" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>`+"\n", r, r, r, n, r)
		}
		b.WriteString("</lrm_resources></lrm></node_state>\n")
	}
	b.WriteString("</status></cib>\n")
	return b.String()
}

func BenchmarkRead(b *testing.B) {
	text := largeStatus(16, 1000)
	b.SetBytes(int64(len(text)))
	b.ReportAllocs()
	for b.Loop() {
		if _, err := Read(strings.NewReader(text), "x.xml"); err != nil {
			b.Fatal(err)
		}
	}
}
