package config

import (
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
)

// monitoringArgument is a whole number of the cluster block by which others watch the nodes. 0 is not given.
type monitoringArgument struct {
	name  string
	most  int
	value *int
}

func (c *Cluster) monitoringArguments() []monitoringArgument {
	return []monitoringArgument{
		{"health-port", 65535, &c.HealthPort},
		{"metrics-port", 65535, &c.MetricsPort},
		{"disk-warning", 100, &c.DiskWarning},
		{"pressure-warning", 100, &c.PressureWarning},
	}
}

func (d *decoder) monitoring(b *block) {
	c := &d.out.Cluster
	for _, a := range c.monitoringArguments() {
		*a.value = b.integer(a.name, 0, 1, a.most)
	}
	if c.MetricsPort != 0 && c.MetricsPort == c.HealthPort {
		d.errorf(b.Body.Attributes["metrics-port"].Expr.Range(), syntax.WrongValue, "Wrong port", "metrics-port = %d is the same as health-port: use different ports", c.MetricsPort)
	}
}

func (c *Cluster) eachMonitoringArgument(tell func(name, value string)) {
	for _, a := range c.monitoringArguments() {
		if *a.value != 0 {
			tell(a.name, strconv.Itoa(*a.value))
		}
	}
}
