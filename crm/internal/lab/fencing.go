package lab

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// SwapFencing puts the lab's power switch in the place of a document's fence devices,
// whose boards, hypervisors and disks the hosts do not have. Names, targets, delays and
// operations stay, so that levels and constraints hold as they are written. It also
// returns the devices that it has swapped. A text that is no HCL comes back as it is: the
// cluster says what is wrong with it.
func SwapFencing(doc config.Document) (config.Document, []string) {
	file, diags := hclsyntax.ParseConfig(doc.Text, doc.Name, hcl.InitialPos)
	body, ok := file.Body.(*hclsyntax.Body)
	if diags.HasErrors() || !ok {
		return doc, nil
	}
	var out bytes.Buffer
	var swapped []string
	rest := 0
	for _, b := range body.Blocks {
		if b.Type != "fence" || len(b.Labels) != 2 {
			continue
		}
		out.Write(doc.Text[rest:b.TypeRange.Start.Byte])
		fmt.Fprintf(&out, "fence \"fence_hosts\" %s {\n", b.LabelRanges[1].SliceBytes(doc.Text))
		for _, part := range kept(b.Body) {
			fmt.Fprintf(&out, "%s\n", part.SliceBytes(doc.Text))
		}
		fmt.Fprintf(&out, "socket = %q # the lab's power switch, instead of %s\n}", hosts.FenceSocket, b.Labels[0])
		rest = b.CloseBraceRange.End.Byte
		swapped = append(swapped, b.Labels[1])
	}
	if len(swapped) == 0 {
		return doc, nil
	}
	out.Write(doc.Text[rest:])
	return config.Document{Name: doc.Name, Text: config.Format(out.Bytes())}, swapped
}

// kept are the parts of a fence block that do not depend on the device, in their order.
func kept(body *hclsyntax.Body) []hcl.Range {
	var parts []hcl.Range
	for name, a := range body.Attributes {
		// Words of the language have dashes, and parameters of agents underscores.
		general := []string{"for_each", "targets", "description", "priority", "pcmk_host_list", "pcmk_delay_base", "pcmk_delay_max"}
		if slices.Contains(general, name) || strings.Contains(name, "-") {
			parts = append(parts, a.SrcRange)
		}
	}
	for _, b := range body.Blocks {
		if b.Type == "op" || b.Type == "meta" {
			parts = append(parts, hcl.RangeBetween(b.TypeRange, b.CloseBraceRange))
		}
	}
	slices.SortFunc(parts, func(a, b hcl.Range) int { return a.Start.Byte - b.Start.Byte })
	return parts
}

// Fault is how the fence device behaves when a host is to be fenced.
type Fault string

// The faults.
const (
	Works   Fault = "works"
	Refuses Fault = "refuses"
	Hangs   Fault = "hangs"
	Slow    Fault = "slow"
	Lies    Fault = "lies"
	// StaysOff is a device that works, on a host that does not power on again.
	StaysOff Fault = "stays-off"
)

// Faults are all faults, with what each of them means.
func Faults() []string {
	return []string{
		string(Works) + "\tswitches hosts off and on, as usual",
		string(Refuses) + "\tanswers with an error and does nothing",
		string(Hangs) + "\tnever answers",
		string(Slow) + "\ttakes ten seconds",
		string(Lies) + "\treports success but does nothing",
		string(StaysOff) + "\tswitches hosts off, and they stay off",
	}
}

// device converts the fault to the fence device's own form.
func (m Fault) device() (hostagent.Fault, bool) {
	d, ok := map[Fault]hostagent.Fault{
		Works: {}, StaysOff: {}, Refuses: {Refuse: true}, Hangs: {Hang: true}, Slow: {Slow: hostagent.Span(10 * time.Second)}, Lies: {Lie: true},
	}[m]
	return d, ok
}

// powerSwitch ignores a fence agent's request to power on a host that has the fault StaysOff.
type powerSwitch struct {
	hostagent.Power
	keeper *keeper
}

// On implements hostagent.Power.
func (p powerSwitch) On(ctx context.Context, host string) error {
	p.keeper.changing.Lock()
	fault := p.keeper.faults[host]
	p.keeper.changing.Unlock()
	if fault == StaysOff {
		return nil
	}
	return p.Power.On(ctx, host)
}

// setFault changes how the device behaves towards hosts.
func (k *keeper) setFault(names []string, m Fault) error {
	fault, ok := m.device()
	if !ok {
		return fail(api.BadRequest, "%q is not a fencing fault: use works, refuses, hangs, slow, lies or stays-off", m)
	}
	k.changing.Lock()
	defer k.changing.Unlock()
	for _, name := range names {
		k.fence.SetFault(name, fault)
		k.faults[name] = m
		if m == Works {
			delete(k.faults, name)
		}
	}
	return nil
}

// describeFaults says for which hosts the device misbehaves, a line for each fault.
func describeFaults(faults map[string]Fault) []string {
	var lines []string
	for _, m := range []Fault{Refuses, Hangs, Slow, Lies, StaysOff} {
		names := lists.Filter(slices.Sorted(maps.Keys(faults)), func(name string) bool { return faults[name] == m })
		if len(names) > 0 && m == StaysOff {
			lines = append(lines, list(names)+" will stay off after fencing")
		} else if len(names) > 0 {
			verb := map[bool]string{true: "is slow", false: string(m)}[m == Slow]
			lines = append(lines, "the fence device "+verb+" when asked to fence "+list(names))
		}
	}
	return lines
}
