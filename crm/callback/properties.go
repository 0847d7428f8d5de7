package callback

import (
	"cmp"
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// setting is a NAME=VALUE of a command line. An empty value removes the name.
type setting struct{ name, value string }

func settingsOf(words []string) ([]setting, error) {
	var list []setting
	for _, word := range words {
		name, value, ok := strings.Cut(word, "=")
		if !ok || !xmlName().MatchString(name) {
			return nil, usage("NAME=VALUE is expected, not '" + secretive.Remark(word) + "'")
		}
		list = append(list, setting{name, value})
	}
	if list == nil {
		return nil, usage("NAME=VALUE is missing")
	}
	return list, nil
}

// edits are the commands of 'crm configure' that make the settings below a path. present are
// the values that are there now: removing another name is no change.
func edits(path string, settings []setting, present map[string]string) [][]string {
	var commands [][]string
	for _, s := range settings {
		if _, there := present[s.name]; s.value != "" {
			commands = append(commands, []string{"set", "--", path + s.name, s.value})
		} else if there {
			commands = append(commands, []string{"unset", path + s.name})
		}
	}
	return commands
}

// commit is configureBy for commands that read no text. There may be none.
func (c *call) commit(ctx context.Context, commands [][]string) error {
	if commands == nil {
		return nil
	}
	return c.configureBy(ctx, commands, "")
}

// defaults are the values of rsc_defaults or op_defaults; none for another section.
func (v snapshot) defaults(section string) map[string]string {
	switch section {
	case "rsc_defaults":
		return static.Flat(v.state.Config.Policy.ResourceDefaults)
	case "op_defaults":
		return static.Flat(v.state.Config.Policy.OpDefaults)
	}
	return map[string]string{}
}

func (c *call) setDefaults(ctx context.Context, section string, settings []setting) error {
	v, err := c.snapshot(ctx)
	if err != nil {
		return err
	}
	return c.commit(ctx, edits(defaultsPath[section], settings, v.defaults(section)))
}

// setProperties changes cluster options. maintenance-mode is 'crm maintenance', which looks at
// what runs before it ends. Maintenance begins before the other changes, and ends after them.
func (c *call) setProperties(ctx context.Context, settings []setting) error {
	v, err := c.snapshot(ctx)
	if err != nil {
		return err
	}
	present := static.Flat(v.state.Config.Policy.Options)
	var options []setting
	var begin, end bool
	for _, s := range settings {
		if s.name == "maintenance-mode" {
			if begin, err = boolean(s.name, cmp.Or(s.value, "false")); err != nil {
				return err
			}
			if end = !begin; begin || !policy.IsTrue(state.Option(v.state.Config.Policy, s.name)) {
				continue
			}
		}
		for newer, older := range olderNames {
			if _, there := present[newer]; there && s.name == older {
				s.name = newer // it would hide the older one
			}
		}
		options = append(options, s)
	}
	// One that the configuration has begun is taken over first, so that it ends with that look too.
	if begin || end && v.Options.Maintenance && !v.state.Settings.Cluster.Maintenance {
		if err := c.changeBy(ctx, "maintenance", "on"); err != nil {
			return err
		}
	}
	if err := c.commit(ctx, edits("options.", options, present)); err != nil {
		return err
	}
	for _, s := range options {
		if _, hidden := v.state.Attributes[s.name]; hidden {
			if err := c.set(ctx, api.Attribute{Name: s.name}); err != nil {
				return err
			}
		}
	}
	if end && v.Options.Maintenance {
		return c.changeBy(ctx, "maintenance", "off")
	}
	return nil
}
