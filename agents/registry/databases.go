package registry

import (
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents/internal/mysql"
	"github.com/holdfast-ha/holdfast/agents/internal/redis"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
)

// DatabaseAgent is the agent holdfast:mysql or holdfast:redis. A daemon joins it to its cluster.
type DatabaseAgent = engine.Agent

// NewDatabases returns those two agents. runDir must not survive a reboot.
func NewDatabases(runDir, logDir string, log hclog.Logger) (forMySQL, forRedis *DatabaseAgent) {
	agent := func(d engine.Dialect) *DatabaseAgent {
		name := d.Product().Name
		return engine.New(d, engine.Config{RunDir: filepath.Join(runDir, name), LogDir: filepath.Join(logDir, name), Logger: log.Named(name)})
	}
	return agent(mysql.Dialect{}), agent(redis.Dialect{})
}
