package metrics

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"time"
)

// Graphs are series on one time axis. Value i stands for the step that begins at Start + i*Step.
type Graphs struct {
	Start   time.Time         `json:"start"`
	Step    int               `json:"step-seconds"`
	Points  int               `json:"points"`            // the length of each series
	Series  []Series          `json:"series"`            // ordered by node, metric and name; none is all gaps
	Missing map[string]string `json:"missing,omitempty"` // by node, why its series are absent or incomplete
}

// Series is one metric of one thing over time.
type Series struct {
	Node   string `json:"node,omitempty"` // empty in a sum
	Metric Metric `json:"metric"`
	Of     string `json:"of,omitempty"` // the mount point, interface or resource
	Mean   Values `json:"mean"`
	Peak   Values `json:"peak"` // the highest measurement in each step
}

// Values has NaN for a gap, which is null in JSON.
type Values []float32

// MarshalJSON implements json.Marshaler. It leaves out the decimals that no graph shows.
func (v Values) MarshalJSON() ([]byte, error) {
	out := append(make([]byte, 0, 2+10*len(v)), '[')
	for i, x := range v {
		if i > 0 {
			out = append(out, ',')
		}
		if x := float64(x); math.IsNaN(x) || math.IsInf(x, 0) {
			out = append(out, "null"...)
		} else if x >= 1000 && x < math.MaxInt64 {
			out = strconv.AppendInt(out, int64(x), 10)
		} else {
			out = strconv.AppendFloat(out, math.Round(x*1e4)/1e4, 'f', -1, 32)
		}
	}
	return append(out, ']'), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (v *Values) UnmarshalJSON(text []byte) error {
	*v = make(Values, 0, bytes.Count(text, []byte(","))+1)
	if text = bytes.Trim(text, "[] \t\r\n"); len(text) == 0 {
		return nil
	}
	for word := range bytes.SplitSeq(text, []byte(",")) {
		x := math.NaN()
		if word = bytes.TrimSpace(word); string(word) != "null" {
			var err error
			if x, err = strconv.ParseFloat(string(word), 32); err != nil {
				return fmt.Errorf("a series: %w", err)
			}
		}
		*v = append(*v, float32(x))
	}
	return nil
}
