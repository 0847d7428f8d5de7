package registry

import (
	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents/internal/track"
)

// TrackAgent is the agents holdfast:track and holdfast:ping. A daemon joins it to its cluster, and closes it.
type TrackAgent = track.Agent

// NewTrack makes that agent. It keeps its records in dir, which must not outlast the boot.
func NewTrack(dir string, secret func(name string) (string, error), log hclog.Logger) *TrackAgent {
	return track.New(dir, secret, log)
}
