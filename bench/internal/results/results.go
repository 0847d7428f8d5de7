// Package results formats the results of benchmarks as Markdown tables, in the form that docs/measurements.md uses.
package results

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Median returns the median of at least one sample.
func Median[T ~int64 | ~float64](samples []T) T {
	sorted, n := slices.Sorted(slices.Values(samples)), len(samples)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}

// Spread formats the median and the range of the samples, with a number of decimal places. It is empty without samples.
func Spread(samples []float64, digits int) string {
	if len(samples) == 0 {
		return ""
	}
	return fmt.Sprintf("%.*f (%.*f to %.*f)", digits, Median(samples), digits, slices.Min(samples), digits, slices.Max(samples))
}

// In converts durations to multiples of a unit.
func In(unit time.Duration, samples []time.Duration) []float64 {
	return lists.Map(samples, func(d time.Duration) float64 { return float64(d) / float64(unit) })
}

// Table writes a table, followed by an empty line. The first row is the header.
func Table(out io.Writer, rows [][]string) error {
	lines := lists.Map(rows, func(cells []string) string { return "| " + strings.Join(cells, " | ") + " |" })
	lines = slices.Insert(lines, 1, strings.Repeat("|---", len(rows[0]))+"|")
	_, err := fmt.Fprint(out, strings.Join(lines, "\n"), "\n\n")
	return err
}
