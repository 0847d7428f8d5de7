package daemon

import "context"

func (d *Daemon) runRoll(context.Context) {}
