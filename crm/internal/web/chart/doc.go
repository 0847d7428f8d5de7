// Package chart computes the geometry of the dashboard's time series graphs: axis ticks, scales and line
// paths.
//
// It produces only numbers, so it cannot inject markup into a page. Gaps in a series are not interpolated.
package chart
