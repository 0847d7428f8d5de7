package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
)

// validate says whether the unit could be started here, and warns of one that
// systemd starts at boot by itself.
func (a *Agent) validate(ctx context.Context, name string, routine bool) agents.Result {
	u, _, err := a.find(ctx, name)
	if err != nil {
		return lost(ctx, "check of "+name, err)
	}
	s, err := a.look(ctx, u)
	if err != nil {
		return lost(ctx, "check of "+name, err)
	}
	if err := unusable(u, s); err != nil {
		r := refused(err)
		if r.Status == agents.NotInstalled && !routine {
			r.Reason += meant(name, a.installed(ctx))
		}
		return r
	}
	if why := a.tangled(ctx, u); why != "" {
		r := outcome.Of(agents.ErrInstalled, "%s", why)
		r.Lasting = true
		return r
	}
	if r := a.needs(ctx, u); r.Code != agents.OK {
		return r
	}
	var file string
	var wantedBy []string
	var stop stopping
	wanted := []property{{unitIface, "UnitFileState", &file}, {unitIface, "WantedBy", &wantedBy}}
	if suffixOf(u.id) == ".service" {
		wanted = append(wanted, stop.properties(interfaces[".service"])...)
	}
	err = a.getAll(ctx, u.path, wanted)
	if err != nil {
		return lost(ctx, "check of "+name, err)
	}
	atBoot := a.atBoot(ctx, name, file, wantedBy)
	warnings := slices.DeleteFunc([]string{stop.endless(name), a.wrapperWarning(ctx, u), atBoot}, func(w string) bool { return w == "" })
	return agents.Result{Status: agents.Done, Code: agents.OK, Reason: strings.Join(warnings, ". Also: "), AtBoot: atBoot}
}

// program says whether what a service starts is there. systemd finds out at the start only, and
// Debian's packages leave an init script behind that does nothing then, and succeeds.
func (a *Agent) program(ctx context.Context, u unit) agents.Result {
	if suffixOf(u.id) != ".service" {
		return outcome.OK()
	}
	var commands [][]any // the path, the arguments, and how each of them went last
	var root, image string
	service := interfaces[".service"]
	err := a.getAll(ctx, u.path, []property{{service, "ExecStart", &commands}, {service, "RootDirectory", &root}, {service, "RootImage", &image}})
	if err != nil || root != "" || image != "" {
		return outcome.OK() // a start will tell
	}
	for _, c := range commands {
		file, ok := c[0].(string)
		if !ok || !filepath.IsAbs(file) {
			continue
		}
		if info, err := os.Stat(file); err == nil && info.Mode()&0o111 == 0 {
			return refused(fmt.Errorf("unit %s starts %s, which is not executable on this node", u.name, file))
		} else if errors.Is(err, fs.ErrNotExist) {
			r := outcome.Of(agents.ErrInstalled, "unit %s starts %s, which does not exist on this node", u.name, file)
			r.Absent = file
			r.Lasting = strings.HasPrefix(file, "/usr/") || strings.HasPrefix(file, "/bin/") || strings.HasPrefix(file, "/sbin/") // others may lie on a disk that comes with a resource
			return r
		}
	}
	if r := a.account(ctx, u); r.Code != agents.OK {
		return r
	}
	return a.environment(ctx, u)
}

// environment says whether the files are there that a service must read, see EnvironmentFile= in systemd.exec(5). Only
// those in /etc count: others may be written for each start.
func (a *Agent) environment(ctx context.Context, u unit) agents.Result {
	var files [][]any // the path, and whether it is optional
	err := a.getAll(ctx, u.path, []property{{interfaces[".service"], "EnvironmentFiles", &files}})
	if err != nil {
		return outcome.OK() // a start will tell
	}
	for _, f := range files {
		file, _ := f[0].(string)
		if found, _ := filepath.Glob(file); len(found) == 0 && f[1] == false && strings.HasPrefix(file, "/etc/") {
			r := outcome.Of(agents.ErrInstalled, "unit %s reads %s, which does not exist on this node", u.name, file)
			r.Absent = file
			return r
		}
	}
	return outcome.OK()
}

// meant suggests an installed unit. A suffix that is misspelt has got another
// one behind it: "nginx.servce.service".
func meant(name string, installed []string) string {
	if near := params.Meant(name, installed); near != "" {
		return near
	}
	return params.Meant(strings.TrimSuffix(name, ".service"), installed)
}

// installed lists the units that have a file on this node; none if systemd does
// not say soon. On a busy machine that takes seconds, and whoever asks about a unit may give up before.
func (a *Agent) installed(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	var files []struct{ Path, State string }
	err := a.do(ctx, func(l *link) error {
		c, err := l.call(ctx, managerPath, managerIface+".ListUnitFiles")
		if err != nil {
			return err
		}
		return c.Store(&files)
	})
	if err != nil {
		a.log.Debug("cannot list the systemd units", "error", err)
	}
	names := make([]string, len(files))
	for i, f := range files {
		names[i] = path.Base(f.Path)
	}
	return names
}
