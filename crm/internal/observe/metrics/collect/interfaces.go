package collect

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// interfaces are those that have ever had traffic, hardware first. The node's sum has only the hardware, if there is
// any: a bond, bridge or VLAN counts the same bytes again.
func (m *Meter) interfaces(node *metrics.Subject) (out []metrics.Subject) {
	all, err := m.proc.NetDev()
	if err != nil {
		return nil
	}
	var hardware, others []string
	for _, name := range mapkeys.Sorted(all) {
		switch {
		case name == "lo" || all[name].RxBytes|all[name].TxBytes == 0:
		case m.cgroups.contained || exists(filepath.Join(m.root, "sys/class/net", name, "device")):
			hardware = append(hardware, name)
		default:
			others = append(others, name)
		}
	}
	for i, name := range slices.Concat(hardware, others) {
		if i == maxInterfaces {
			break
		}
		s, line := metrics.NewSubject(metrics.Interface, strings.ToValidUTF8(name, "\uFFFD")), all[name]
		s.Set(metrics.InterfaceReceived, m.rates.of(metrics.InterfaceReceived, name, float64(line.RxBytes)))
		s.Set(metrics.InterfaceSent, m.rates.of(metrics.InterfaceSent, name, float64(line.TxBytes)))
		s.Set(metrics.InterfaceErrors, m.rates.of(metrics.InterfaceErrors, name, float64(line.RxErrors+line.TxErrors)))
		if i < len(hardware) || hardware == nil {
			total(node, metrics.Received, s.Get(metrics.InterfaceReceived))
			total(node, metrics.Sent, s.Get(metrics.InterfaceSent))
		}
		out = append(out, s)
	}
	return out
}
