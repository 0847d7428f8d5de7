package lint

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/trait"
)

// Agents of servers find their process by its data folder or its configuration, and most do not mark
// that parameter as unique (resource-agents 4.12). A package's unit runs the same server as an agent does.

// The beginnings of such claims. The first is that of the built-in database agents.
const (
	dataPrefix   = "data directory "
	serverPrefix = "server of "
)

// agentServers have the parameter that names the server, with its default on Debian.
var agentServers = map[string]struct{ prefix, param, value string }{
	"holdfast:mariadb":      {dataPrefix, "data", "/var/lib/mysql"},
	"holdfast:mysql":        {dataPrefix, "data", "/var/lib/mysql"},
	"ocf:heartbeat:nginx":   {serverPrefix, "configfile", "/etc/nginx/nginx.conf"},
	"ocf:heartbeat:apache":  {serverPrefix, "configfile", "/etc/apache2/apache2.conf"},
	"ocf:heartbeat:redis":   {serverPrefix, "config", "/etc/redis/redis.conf"},
	"ocf:heartbeat:mysql":   {dataPrefix, "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:mariadb": {dataPrefix, "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:galera":  {dataPrefix, "datadir", "/var/lib/mysql"},
	"ocf:heartbeat:pgsql":   {dataPrefix, "pgdata", "/var/lib/pgsql/data"},
}

// unitAgents name, for a unit or init script, the agent whose default is the same server.
var unitAgents = map[string]string{"nginx": "nginx", "apache2": "apache", "redis-server": "redis", "mariadb": "mysql", "mysql": "mysql"}

// serverClaim is the claim of a resource to a well-known server.
func (p *primitive) serverClaim() []claim {
	var key, param string
	switch s, known := agentServers[p.spec().String()]; {
	case known && (p.params[s.param] != "" || !p.ruled && !slices.Contains(p.secret, s.param)):
		key, param = s.prefix+path.Clean(cmp.Or(p.params[s.param], s.value)), s.param
	case p.is(trait.Unit) && p.Class == agents.BuiltIn:
		key, param = serverOfUnit(p.params["unit"]), "unit"
	case p.is(trait.Unit):
		key = serverOfUnit(p.Type)
	}
	if key == "" {
		return nil
	}
	return []claim{{key: key, what: "the " + key, param: param, exact: true, implied: true}}
}

// debianPostgres is the claim of postgresql.service, which starts every server below that folder.
const debianPostgres = dataPrefix + "/var/lib/postgresql"

// withAllPostgres adds that unit's claims to the data folders of other resources.
func withAllPostgres(all []owner) []owner {
	i := slices.IndexFunc(all, func(o owner) bool { return o.key == debianPostgres })
	if i < 0 {
		return all
	}
	unit, added := all[i], map[string]bool{}
	for _, o := range all {
		if strings.HasPrefix(o.key, debianPostgres+"/") && !added[o.key] {
			unit.key, unit.what, added[o.key] = o.key, o.what, true
			all = append(all, unit)
		}
	}
	return all
}

func serverOfUnit(unit string) string {
	unit = strings.TrimSuffix(unit, ".service")
	if unit == "postgresql" {
		return debianPostgres
	}
	if instance, ok := strings.CutPrefix(unit, "postgresql@"); ok { // VERSION-NAME, see pg_createcluster(1)
		return debianPostgres + "/" + strings.Replace(instance, "-", "/", 1)
	}
	s := agentServers["ocf:heartbeat:"+unitAgents[unit]]
	return s.prefix + s.value
}
