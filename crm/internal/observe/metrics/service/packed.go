package service

import (
	"encoding/binary"
	"math"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
)

// packed is a series between members. Its numbers stay binary, since to print and parse them would be most of the work.
type packed struct {
	Metric metrics.Metric `json:"metric"`
	Of     string         `json:"of,omitempty"`
	Points []byte         `json:"points"` // mean:4 peak:4 for each
}

func pack(s metrics.Series) packed {
	points := make([]byte, 0, 8*len(s.Mean))
	for i := range s.Mean {
		points = binary.LittleEndian.AppendUint32(points, math.Float32bits(s.Mean[i]))
		points = binary.LittleEndian.AppendUint32(points, math.Float32bits(s.Peak[i]))
	}
	return packed{s.Metric, s.Of, points}
}

func (p packed) series(node string) metrics.Series {
	n := len(p.Points) / 8
	s := metrics.Series{Node: node, Metric: p.Metric, Of: p.Of, Mean: make(metrics.Values, n), Peak: make(metrics.Values, n)}
	for i := range n {
		s.Mean[i] = math.Float32frombits(binary.LittleEndian.Uint32(p.Points[8*i:]))
		s.Peak[i] = math.Float32frombits(binary.LittleEndian.Uint32(p.Points[8*i+4:]))
	}
	return s
}
