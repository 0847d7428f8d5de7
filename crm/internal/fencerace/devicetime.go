package fencerace

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// TimeMeta is the meta-attribute that declares how long a fence device needs to power a node off.
const TimeMeta = "fence-time"

// Source says how the time of a device is known.
type Source string

// The sources.
const (
	Declared Source = "declared"
	Measured Source = "measured"
	Assumed  Source = "assumed"
)

// Time is how long fence devices need to power a running node off.
type Time struct {
	time.Duration
	Source Source // empty if there is no power device
}

// Turn is the length of a turn. The margin covers a device that is slower than usual, and a side that is late.
func (t Time) Turn() time.Duration { return max(2*time.Second, t.Duration*3/2+1500*time.Millisecond) }

// assumedTime applies to a device that has neither declared nor shown its time.
func assumedTime(agent string) time.Duration {
	switch strings.TrimPrefix(agent[strings.LastIndex(agent, "/")+1:], "fence_") {
	case "sbd", "watchdog": // the target resets itself as soon as it reads the message
		return time.Second
	case "aliyun", "aws", "azure_arm", "gce", "ibm_powervs", "ibm_vpc", "openstack":
		return 90 * time.Second
	}
	return 12 * time.Second
}

// devices are the fence devices as far as the configuration describes them. What an agent reports is left out,
// because the two sides could get different answers.
type devices struct {
	state *state.State
	list  []fencing.Device
}

func devicesOf(s *state.State) devices {
	list := fencejob.Devices(s.Config.Policy)
	for i, d := range list {
		if settings, _ := d.Settings(); settings.HostCheck != fencing.StaticList {
			list[i].Params = map[string]string{}
			maps.Copy(list[i].Params, d.Params)
			list[i].Params["pcmk_host_check"] = string(fencing.NoCheck)
		}
	}
	return devices{s, list}
}

func (ds devices) levels(target string) []fencing.Level {
	levels, _ := fencing.Plan(target, ds.list, fencejob.Topologies(ds.state.Config.Policy), fencejob.Attributes(ds.state, target), fencing.Off)
	return fencing.PowerLevels(levels)
}

func (ds devices) of(step fencing.Step) fencing.Device {
	return ds.list[slices.IndexFunc(ds.list, func(d fencing.Device) bool { return d.Name == step.Device })]
}

// ownDelay is the parameter "delay", for which the agent itself waits before it acts.
func ownDelay(d fencing.Device) time.Duration {
	delay, _ := fencing.ParseDuration(d.Params["delay"])
	return delay
}

// DeviceTime returns the time of the slowest level that can power off one of the targets.
func DeviceTime(s *state.State, targets ...string) (longest Time) {
	ds := devicesOf(s)
	for _, target := range targets {
		for _, level := range ds.levels(target) {
			if t := ds.timeOf(level); t.Duration > longest.Duration {
				longest = t
			}
		}
	}
	return longest
}

// timeOf adds up the devices of a level. The longest measurement replaces a declaration that was too short.
// One quick fencing says little about the slowest, so each measurement only halves an assumption.
func (ds devices) timeOf(level fencing.Level) Time {
	var declared, assumed, measured time.Duration
	for _, step := range level.Steps {
		if d := ds.of(step); step.Class == fencing.Power {
			own, err := fencing.ParseDuration(d.Meta[TimeMeta])
			if declared += own + ownDelay(d); err != nil || own == 0 {
				assumed += assumedTime(d.Agent)
			}
		}
	}
	names := lists.Map(level.Steps, func(s fencing.Step) string { return s.Device })
	for _, f := range ds.state.FenceLog {
		if f.Receipt != nil && f.Receipt.TookMS > 0 && slices.Equal(f.Receipt.Devices, names) {
			measured, assumed = max(measured, time.Duration(f.Receipt.TookMS)*time.Millisecond), assumed/2
		}
	}
	switch {
	case measured > declared+assumed:
		return Time{measured, Measured}
	case assumed > 0:
		return Time{declared + assumed, Assumed}
	}
	return Time{declared, Declared}
}

// staticDelay is the delay that the configuration puts before the fencing of a target, in order to protect that target.
func (ds devices) staticDelay(target string) (delay time.Duration) {
	if levels := ds.levels(target); len(levels) > 0 {
		for _, step := range levels[0].Steps {
			delay += step.Delay.Base + ownDelay(ds.of(step))
		}
	}
	return delay
}
