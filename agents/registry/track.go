package registry

import (
	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents/internal/track"
)

// TrackAgent is the agent holdfast:track. A daemon joins it to its cluster, and closes it.
type TrackAgent = track.Agent

// NewTrack makes that agent. It keeps its records in dir, which must not outlast the boot.
func NewTrack(dir string, log hclog.Logger) *TrackAgent { return track.New(dir, log) }
