package config

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// Timeout is what a configuration allows for an operation of a resource.
func Timeout(c *policy.Config, r policy.Resource, name string) time.Duration {
	return static.Timeout(c, r, name)
}
