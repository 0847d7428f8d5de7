// Package chart computes the geometry of graphs over time: the ticks of an axis, a scale, and the paths of a series.
//
// It makes numbers and no markup, so no name can get into a drawing through it. A gap in a series stays a gap.
package chart
