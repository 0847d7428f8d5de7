package redfish

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
)

// link is how one resource names another.
type link struct {
	ID string `json:"@odata.id"`
}

// description is what is read of a system.
type description struct {
	PowerState string
	Actions    struct {
		Reset reset `json:"#ComputerSystem.Reset"`
	}
}

// reset says how a system is switched. The types that it takes stand there or
// in a resource of their own.
type reset struct {
	Target string   `json:"target"`
	Types  []string `json:"ResetType@Redfish.AllowableValues"`
	Info   string   `json:"@Redfish.ActionInfo"`
}

// system is a power.Switch.
type system struct {
	*client
	uri string // empty until it is found
	id  string // to tell several apart
}

// find looks for the system among those of the controller.
func (s *system) find(ctx context.Context) error {
	if s.uri != "" {
		return nil
	}
	var root struct{ Systems link }
	if err := s.do(ctx, http.MethodGet, s.root, nil, &root); err != nil {
		return err
	}
	if root.Systems.ID == "" {
		return fmt.Errorf("%s has no systems under %s", s.base.Host, s.root)
	}
	members, err := s.members(ctx, root.Systems.ID)
	if err != nil {
		return err
	}
	var ids []string
	for _, m := range members {
		id := path.Base(m.ID)
		if len(members) == 1 || id == s.id {
			s.uri = m.ID
			return nil
		}
		ids = append(ids, id)
	}
	if len(ids) == 0 {
		return fmt.Errorf("%s lists no systems", s.base.Host)
	}
	return fmt.Errorf("%s manages the systems %s, but none matches %q: select a system with plug, pcmk_host_map or systems_uri", s.base.Host, strings.Join(ids, ", "), s.id)
}

// maxPages bounds a collection that goes in circles.
const maxPages = 1000

// members are those of a collection, which may come in pages (DSP0266, "Resource collections").
// A system that is the only one of its page is not the only one of its controller.
func (s *system) members(ctx context.Context, at string) ([]link, error) {
	var all []link
	for pages := 0; at != ""; pages++ {
		if pages == maxPages {
			return nil, fmt.Errorf("%s returns too many pages of systems", s.base.Host)
		}
		var page struct {
			Members []link
			Next    string `json:"Members@odata.nextLink"`
		}
		if err := s.do(ctx, http.MethodGet, at, nil, &page); err != nil {
			return nil, err
		}
		all, at = append(all, page.Members...), page.Next
	}
	return all, nil
}

func (s *system) read(ctx context.Context) (d description, err error) {
	if err := s.find(ctx); err != nil {
		return d, err
	}
	return d, s.do(ctx, http.MethodGet, s.uri, nil, &d)
}

// IsOn reads the power state. On its way to off, or paused, a machine is on.
func (s *system) IsOn(ctx context.Context) (bool, error) {
	d, err := s.read(ctx)
	switch {
	case err != nil:
		return false, err
	case d.PowerState == "Off":
		return false, nil
	case slices.Contains([]string{"On", "PoweringOn", "PoweringOff", "Paused"}, d.PowerState):
		return true, nil
	}
	return false, fmt.Errorf("%s reports no power state for %s (%.20q)", s.base.Host, s.uri, d.PowerState)
}

// Set resets the system.
func (s *system) Set(ctx context.Context, on bool) error {
	d, err := s.read(ctx)
	if err != nil {
		return err
	}
	r := d.Actions.Reset
	if r.Target == "" {
		return fmt.Errorf("%s does not support resetting %s", s.base.Host, s.uri)
	}
	kind, err := s.kind(ctx, r, on)
	if err != nil {
		return err
	}
	return s.do(ctx, http.MethodPost, r.Target, map[string]string{"ResetType": kind}, nil)
}

// kind chooses among the reset types that the system takes.
func (s *system) kind(ctx context.Context, r reset, on bool) (string, error) {
	if len(r.Types) == 0 && r.Info != "" {
		var info struct {
			Parameters []struct {
				Name            string
				AllowableValues []string
			}
		}
		if err := s.do(ctx, http.MethodGet, r.Info, nil, &info); err != nil {
			return "", err
		}
		for _, p := range info.Parameters {
			if p.Name == "ResetType" {
				r.Types = p.AllowableValues
			}
		}
	}
	wanted := []string{"ForceOff"}
	if on {
		wanted = []string{"On", "ForceOn"}
	}
	for _, w := range wanted {
		if len(r.Types) == 0 || slices.Contains(r.Types, w) {
			return w, nil
		}
	}
	return "", errors.New("the system does not support the reset type " + strings.Join(wanted, " or ") + ", only " + strings.Join(r.Types, ", "))
}
