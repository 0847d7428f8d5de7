package agent

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
)

// Values are the parameters of one request, read as an agent's metadata
// declares them: the value given; or that of the deprecated parameter which it
// replaces; or the default. They are meant for parameters that have passed
// [Metadata.Check]; of others the zero value is returned.
type Values struct {
	meta  Metadata
	given map[string]string
}

// Values reads parameters by this metadata.
func (m Metadata) Values(params map[string]string) Values { return Values{meta: m, given: params} }

// Text is a parameter as it was written.
func (v Values) Text(name string) string {
	p, _ := v.meta.Param(name)
	for _, n := range []string{name, p.Obsoletes} {
		if value := v.given[n]; value != "" {
			return value
		}
	}
	return p.Default
}

// Flag is a boolean parameter.
func (v Values) Flag(name string) bool {
	return slices.Contains([]string{"1", "on", "true", "yes"}, strings.ToLower(v.Text(name)))
}

// Number is an integer parameter.
func (v Values) Number(name string) int {
	n, err := strconv.Atoi(strings.TrimSpace(v.Text(name)))
	if err != nil {
		return 0
	}
	return n
}

// Time is a parameter of type "second"; negative times are none. With disable_timeout, only the
// request's deadline ends a step.
func (v Values) Time(name string) time.Duration {
	if slices.Contains(agentTimeouts, name) && v.Flag("disable_timeout") {
		return 24 * time.Hour
	}
	d, err := fencing.ParseDuration(v.Text(name))
	if err != nil {
		return 0
	}
	return d
}
