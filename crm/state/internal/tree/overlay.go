package tree

import (
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// TopScore is the score of the sets that the state lays over the text: the operators' settings, and what
// agents have measured.
const TopScore = "INFINITY"

// belowOverlay is the highest score that a set of the text keeps.
const belowOverlay = 999_999

// Overlay lays a set over others.
//
// Invariant: no set of the text outweighs a setting. One that was loaded from a CIB may have the
// highest score too, and among equals the engine takes the last.
func Overlay(set policy.NVSet, configured []policy.NVSet) []policy.NVSet {
	set.Score = TopScore
	out := append([]policy.NVSet{set}, configured...)
	for i := range configured {
		score := strings.TrimPrefix(configured[i].Score, "+")
		if n, _ := strconv.Atoi(score); score == TopScore || n > belowOverlay {
			out[i+1].Score = strconv.Itoa(belowOverlay)
		}
	}
	return out
}
