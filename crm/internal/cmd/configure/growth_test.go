package configure

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// largeInputs make configurations of any size. Each unit has that many resources; # stands for its
// number, and @ for the two middle bytes of an address.
var largeInputs = []struct {
	name, head, unit, tail string
	resources              int
}{
	{name: "validate", resources: 5, head: "options { fencing-enabled = false }\nnode \"n1\" {}\nnode \"n2\" {}\n", unit: `
resource "vip" "a#" {
  ip      = "10.@.1/32"
  prefers = { n1 = 10 }
  op "monitor" { interval = "10s" }
}
resource "vip" "b#" {
  ip    = "10.@.2/32"
  with  = [a#]
  after = [a#]
  op "monitor" { interval = "10s" }
}
group "g#" {
  resource "filesystem" "c#" {
    device    = "/dev/disk/by-label/c#"
    directory = "/srv/c#"
    fstype    = "ext4"
  }
  resource "process" "d#" { command = "/srv/c#/run" }
}`},
	{name: "pcs", resources: 4, unit: `
pcs resource create a# IPaddr2 ip=10.@.1 op monitor interval=10s
pcs resource create b# Dummy --group g# --disabled
pcs constraint location a# prefers n1=10
pcs constraint colocation add a# with g#
pcs resource clone g#
pcs resource enable b#`},
	{name: "crmsh", resources: 4, unit: `
primitive a# IPaddr2 params ip=10.@.1 op monitor interval=10s
primitive b# Dummy meta priority=1 priority=2
group g# b#
clone c# g#
location l# a# 10: n1
order o# Mandatory: c# a#`},
	{name: "cib", resources: 2, head: "<resources>", tail: "</resources>", unit: `
<group id="g#"><primitive id="a#" class="ocf" provider="heartbeat" type="Dummy"/></group>`},
	{name: "keepalived", resources: 2, unit: `
vrrp_instance a# {
  interface eth0
  virtual_ipaddress { 10.@.1 }
}`},
}

// BenchmarkGrowth shows whether the time of validate and import is linear: then ns/resource is
// about the same for both sizes.
func BenchmarkGrowth(b *testing.B) {
	for _, in := range largeInputs {
		for _, size := range []int{1000, 10000} {
			text := []string{in.head}
			for i := range size / in.resources {
				text = append(text, strings.NewReplacer("#", fmt.Sprint(i), "@", fmt.Sprint(i/256, ".", i%256)).Replace(in.unit))
			}
			b.Run(fmt.Sprint(in.name, "/", size), func(b *testing.B) {
				for b.Loop() {
					command, args := Import, []string{"-"}
					if in.name == "validate" {
						command, args = Validate, []string{"--alone", "-"}
					}
					if out, err := run(b, command, strings.Join(text, "")+in.tail, args...); err != nil {
						b.Fatalf("%v\n%.2000s", err, out)
					}
				}
				b.ReportMetric(float64(b.Elapsed())/float64(b.N*size), "ns/resource")
			})
		}
	}
}

// run runs a command on a text, and returns what it says beside its result.
func run(t testing.TB, command func(*console.App) *cobra.Command, input string, args ...string) (string, error) {
	var said strings.Builder
	app := console.NewApp(strings.NewReader(input), io.Discard, &said)
	cmd := command(app)
	cmd.SetArgs(args)
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	err := cmd.ExecuteContext(t.Context())
	if err != nil {
		app.Fail(args, err)
	}
	return said.String(), err
}
