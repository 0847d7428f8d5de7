package track

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

const (
	pingType = "ping"
	maxHosts = 64
)

// pings is a resource of the agent "ping".
type pings struct {
	hosts                         []check.Check
	attempts, multiplier, failure int
}

// readPing reads the parameters, which are those of ocf:pacemaker:ping.
func readPing(values map[string]string) (test, []agents.Problem) {
	r := params.Reader{Values: values}
	number := func(name string, fallback, least int) int {
		n, err := strconv.Atoi(cmp.Or(values[name], strconv.Itoa(fallback)))
		if err != nil || n < least || n > 1_000_000 {
			r.Wrong(name, "%q must be a whole number from %d to 1000000", values[name], least)
		}
		return n
	}
	p := pings{attempts: number("attempts", 3, 1), multiplier: number("multiplier", 1, 1), failure: number("failure_score", 0, 0)}
	timeout := r.Duration("timeout", 2*time.Second)
	hosts := strings.Fields(values["host_list"])
	for _, host := range hosts {
		c, problems := check.New(check.Ping, map[string]string{"address": host})
		if c.Timeout = timeout; problems != nil {
			r.Wrong("host_list", "%q is not an address or host name; separate entries with spaces", host)
		}
		p.hosts = append(p.hosts, c)
	}
	t := test{attribute: cmp.Or(values["name"], "pingd"), interval: r.Duration("interval", time.Second), run: p.run, judge: p.judge}
	if text := values["dampen"]; text != "0" && text != "0s" {
		t.dampen = r.Duration("dampen", 5*time.Second)
	}
	switch {
	case len(hosts) == 0:
		r.Missing("host_list", "specify the addresses to ping, such as that of the router")
	case len(hosts) > maxHosts:
		r.Wrong("host_list", "%d hosts exceed the limit of %d", len(hosts), maxHosts)
	case p.failure > len(hosts)*p.multiplier:
		r.Wrong("failure_score", "a score of %d can never be reached: the maximum, with all hosts answering, is %d", p.failure, len(hosts)*p.multiplier)
	}
	if t.interval < check.MinInterval {
		r.Wrong("interval", "the value must be at least %s", check.MinInterval)
	}
	if timeout <= 0 {
		r.Wrong("timeout", "the value must be longer than 0")
	}
	if strings.ContainsAny(t.attribute, "# \t\n") {
		r.Wrong("name", "%q is not a valid node attribute name", t.attribute)
	}
	if strings.TrimSpace(values["options"]) != "" {
		r.Wrong("options", "this agent does not run the ping program, so it takes no options; remove them, or use ocf:pacemaker:ping")
	}
	return t, r.Problems
}

// run pings all hosts at once.
func (p pings) run(ctx context.Context, _ verdict) verdict {
	answers := make([]check.Answer, len(p.hosts))
	var all sync.WaitGroup
	for i, host := range p.hosts {
		all.Go(func() {
			for n := 0; n < p.attempts && !answers[i].OK && ctx.Err() == nil; n++ {
				answers[i] = host.Run(ctx, check.Target{})
			}
		})
	}
	all.Wait()
	var silent []string
	for i, a := range answers {
		if !a.OK && a.Unable {
			silent = append(silent, p.hosts[i].Host+" ("+a.Text+")")
		} else if !a.OK {
			silent = append(silent, p.hosts[i].Host)
		}
	}
	v := verdict{Result: strconv.Itoa((len(p.hosts) - len(silent)) * p.multiplier)}
	if silent != nil {
		v.Why = "no answer from " + plain.Few(silent, 3)
	}
	v.answer = cmp.Or(v.Why, "all hosts answer")
	return v
}

func (p pings) judge(v verdict) agents.Result {
	switch score, err := strconv.Atoi(v.Result); {
	case err != nil: // no run has ended yet
	case score < p.failure:
		return outcome.Of(agents.ErrGeneric, "the score %d is below failure_score: %s", score, v.Why)
	case score == 0:
		return outcome.Of(agents.Degraded, "%s", v.Why)
	}
	return outcome.OK()
}

func pingMetadata() *agents.Metadata {
	return &agents.Metadata{
		Name: pingType, Version: "1",
		Short: "pings hosts and stores the number of reachable hosts in a node attribute",
		Long:  "Takes the parameters of ocf:pacemaker:ping. Clone this resource, and use its attribute in a location rule. Alternatively, use the argument 'reaches', which needs neither a clone nor a rule.",
		Parameters: []agents.Parameter{
			{Name: "host_list", Type: "string", Required: true, Short: "addresses or host names, separated by spaces"},
			{Name: "name", Type: "string", Default: "pingd", Short: "the node attribute"},
			{Name: "multiplier", Type: "integer", Default: "1", Short: "the amount added to the attribute for each host that answers"},
			{Name: "dampen", Type: "time", Default: "5s", Short: "how long to delay an attribute change; the pending changes of all nodes then take effect together"},
			{Name: "attempts", Type: "integer", Default: "3", Short: "number of consecutive unanswered pings after which a host is considered unreachable"},
			{Name: "timeout", Type: "time", Default: "2s", Short: "how long to wait for each ping reply"},
			{Name: "interval", Type: "time", Default: "1s", Short: "time between the starts of consecutive rounds of pings; at least 500ms"},
			{Name: "failure_score", Type: "integer", Short: "the resource fails while the attribute is below this value; default: never"},
			{Name: "options", Type: "string", Deprecated: true, Short: "must be empty, because this agent does not run the ping program"},
			{Name: "pidfile", Type: "string", Deprecated: true, Short: "no effect"},
			{Name: "use_fping", Type: "string", Deprecated: true, Short: "no effect"},
			{Name: "debug", Type: "string", Deprecated: true, Short: "no effect"},
		},
		Actions: actions(),
	}
}
