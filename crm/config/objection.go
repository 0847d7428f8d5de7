package config

import "github.com/holdfast-ha/holdfast/policy"

// objection is something in a configuration on which a cluster should not act.
type objection struct {
	key     string // the same for the same thing in another configuration
	pos     policy.Pos
	title   string
	text    string
	mild    bool // it only draws a warning
	forcing bool // -F takes it all the same
}

// objectTo refuses what find objects to, where a cluster is to act on the configuration.
// What that has in force already only draws a warning: the cluster must still open, and
// take other changes. So does all of it where somebody only translates.
func (d *decoder) objectTo(find func(*policy.Config) []objection) {
	if d.opt.ACLsWork {
		return
	}
	inForce := map[string]bool{}
	if d.opt.InForce != nil {
		for _, o := range find(d.opt.InForce) {
			inForce[o.key] = true
		}
	}
	for _, o := range find(d.out.Policy) {
		switch {
		case !d.opt.ToRun || o.mild || inForce[o.key] || o.forcing && d.opt.Force:
			d.cautionf(d.lineRange(o.pos), o.title, "%s", o.text)
		case o.forcing:
			d.refusef(d.lineRange(o.pos), o.title, "%s (-F takes it all the same)", o.text)
		default:
			d.refusef(d.lineRange(o.pos), o.title, "%s", o.text)
		}
	}
}
