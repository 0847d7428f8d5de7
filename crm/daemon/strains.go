package daemon

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// The defaults of disk-warning and pressure-warning, in percent.
const (
	diskWarning     = 90
	pressureWarning = 50
)

// strainKinds have the attribute by which placement can read each strain, and what is short.
var strainKinds = []struct {
	metric          metrics.Metric
	attribute, what string
}{
	{metrics.DiskFull, "holdfast-disk-filling", ""},
	{metrics.CPUPressure, "holdfast-cpu-pressure", "CPU"},
	{metrics.MemoryPressure, "holdfast-memory-pressure", "memory"},
	{metrics.IOPressure, "holdfast-io-pressure", "disks"},
}

// reportStrains brings disks that fill and lasting pressure to the log, when they begin and when they end.
func (s *metricsService) reportStrains(ctx context.Context, frames <-chan metrics.Frame) {
	var strains metrics.Strains
	for {
		var f metrics.Frame
		select {
		case f = <-frames:
		case <-ctx.Done():
			return
		}
		st := s.Machine.State()
		me := st.Nodes[s.Name]
		if s.strained.Load() == nil {
			if me == nil || !s.Joined() {
				continue
			}
			for _, told := range me.Faults().Of(fault.Strains...) { // a restart must not draw resources here
				strains.Resume(strainOf(told))
			}
		}
		c := st.Config.Cluster
		limits := metrics.Limits{Disk: float64(cmp.Or(c.DiskWarning, diskWarning)) / 100, Pressure: float64(cmp.Or(c.PressureWarning, pressureWarning)) / 100}
		lasting := strains.Step(f, limits)
		found := strainFaults(lasting)
		before := s.strained.list()
		if s.strained.Store(&found); !slices.Equal(before, found) {
			s.publishFaults(ctx)
		}
		if me != nil && me.Phase == state.PhaseMember {
			s.setStrainAttributes(ctx, me, lasting)
		}
	}
}

// strains are those that this daemon has found, or until it has looked those of its predecessor.
func (s *metricsService) strains(st *state.State) fault.List {
	if me := st.Nodes[s.Name]; me != nil && s.strained.Load() == nil {
		return me.Faults().Of(fault.Strains...)
	}
	return s.strained.list()
}

func strainFaults(lasting []metrics.Strain) (out fault.List) {
	for _, kind := range strainKinds {
		for _, s := range lasting {
			if s.Metric == kind.metric && s.Metric == metrics.DiskFull {
				out = append(out, fault.Fault{Code: fault.DiskFilling, Object: s.Of, Text: fmt.Sprintf("the file system at %s is filling up: see 'crm top'", plain.OneLine(s.Of))})
			} else if s.Metric == kind.metric {
				out = append(out, fault.Fault{Code: fault.Pressure, Object: string(s.Metric), Text: "programs have been waiting for " + kind.what + " for over ten minutes: see 'crm top'"})
			}
		}
	}
	return out
}

func strainOf(f fault.Fault) metrics.Strain {
	if f.Code == fault.DiskFilling {
		return metrics.Strain{Metric: metrics.DiskFull, Of: f.Object}
	}
	return metrics.Strain{Metric: metrics.Metric(f.Object)}
}

func (s *metricsService) setStrainAttributes(ctx context.Context, me *state.Node, lasting []metrics.Strain) {
	for _, kind := range strainKinds {
		lasts := slices.ContainsFunc(lasting, func(strain metrics.Strain) bool { return strain.Metric == kind.metric })
		if _, isSet := me.Attributes[kind.attribute]; isSet == lasts || !s.View().Quorum {
			continue
		}
		set := &state.SetAttribute{Node: s.Name, Name: kind.attribute, Value: "true", Delete: !lasts}
		if err := s.proposeOnce(ctx, state.Command{SetAttribute: set}); err != nil {
			s.Log.Debug("cannot record an attribute in the cluster log", "name", kind.attribute, "error", err)
		}
	}
}
