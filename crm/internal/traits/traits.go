// Package traits is the one table of what the controller and the executor must know of single agents.
//
// They ask for a trait and never for an agent's name. The package is pure.
package traits

// Traits are the ways in which an agent differs from the usual. Most agents have none.
type Traits struct {
	// Light operations take no process and hardly any processor time, so many may run at once.
	Light bool
	// ProbeChecksNode says that a probe also finds out whether the node could start the resource.
	ProbeChecksNode bool
	// Servers is set if the resource forwards clients. It is the parameter that may name a clone as their servers.
	Servers string
	// Interruptible starts may be ended at any moment. Others may be in the middle of a recovery.
	Interruptible bool
	// RestartsOnChange says that every change of a parameter restarts the resource.
	RestartsOnChange bool
	// CopiesPrimary says that the start of a replica lasts until it has copied its primary.
	CopiesPrimary bool
}

// agent is a class and a type. Without a type it stands for the whole class.
type agent struct{ class, typ string }

var table = map[agent]Traits{
	{"holdfast", "vip"}:            {Light: true, ProbeChecksNode: true},
	{"holdfast", "virtual_server"}: {ProbeChecksNode: true, Servers: "servers"},
	{"holdfast", "process"}:        {Interruptible: true, RestartsOnChange: true},
	{"systemd", ""}:                {Interruptible: true},
	{"ocf", "redis"}:               {Interruptible: true, CopiesPrimary: true},
}

// Of returns the traits of an agent.
func Of(class, typ string) Traits {
	if t, ok := table[agent{class, typ}]; ok {
		return t
	}
	return table[agent{class, ""}]
}
