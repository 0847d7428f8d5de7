package systemd

import "context"

// Identity is what the name of a unit stands for on a node.
type Identity struct {
	Unit   string // its main name: mysql.service may be an alias of mariadb.service; "" for one that is not installed
	Device string // of a mount unit: what it mounts
	FSType string // of a mount unit, if it says so
}

// StandsFor asks systemd.
func (a *Agent) StandsFor(ctx context.Context, name string) (Identity, error) {
	u, now, err := a.find(ctx, name)
	if err != nil || now.Load == "not-found" {
		return Identity{}, err
	}
	is := Identity{Unit: u.id}
	if suffixOf(u.id) == ".mount" {
		err = a.getAll(ctx, u.path, []property{{interfaces[".mount"], "What", &is.Device}, {interfaces[".mount"], "Type", &is.FSType}})
	}
	return is, err
}
