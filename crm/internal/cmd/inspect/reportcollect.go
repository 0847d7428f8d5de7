package inspect

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/mask"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// collector gathers the files of a report. A part that fails is noted, and the rest goes on.
//
// Invariant: every file passes the masker, and that has seen all configurations before.
type collector struct {
	app   *console.App
	query api.ReportQuery
	mask  *mask.Masker

	files    map[string][]byte
	answered []string
	missing  []string
}

func (c *collector) collect(ctx context.Context, hidden []string) error {
	reports, err := c.app.API().Reports(ctx, c.query)
	switch {
	case exit.CodeOf(err) == exit.NotConnected && len(c.query.Nodes) == 0 && !c.app.IsRemote():
		c.mask, c.missing = mask.New(hidden...), []string{"cannot reach the local daemon, so the report covers only this machine, and secrets are masked only where a parameter name identifies them"}
		reports = []api.NodeReport{localReport(ctx, c.query, c.app.Version)}
	case err != nil:
		return err
	default:
		if err := c.configurations(ctx, hidden); err != nil {
			return err // without them, secrets would not be recognised
		}
		c.status(ctx)
		c.history(ctx)
	}
	c.nodes(reports)
	until := time.Now()
	if !c.query.Until.IsZero() {
		until = c.query.Until
	}
	c.text("summary.txt", fmt.Sprintf("Holdfast %s\nPeriod: %s to %s\nNodes: %s\n%s",
		c.app.Version, console.Stamp(c.query.Since), console.Stamp(until), strings.Join(c.answered, " "), console.WithEnd(strings.Join(c.missing, "\n"))))
	return ctx.Err()
}

func localReport(ctx context.Context, q api.ReportQuery, version string) api.NodeReport {
	cfg := daemon.DefaultConfig()
	cfg.StateDir, cfg.Version = console.StateDir(), version
	r := daemon.ReportHere(ctx, cfg, q.Period)
	r.Node, _ = os.Hostname() // a machine without a name gets no folder
	return *r
}

func (c *collector) text(name, text string) { c.files[name] = []byte(c.mask.Text(plain.Text(text))) }

func (c *collector) json(name string, value any) {
	text, err := c.mask.JSON(value)
	if c.ok(name, err) {
		c.files[name] = text
	}
}

func (c *collector) ok(part string, err error) bool {
	if err != nil {
		c.missing = append(c.missing, part+" is missing: "+err.Error())
	}
	return err == nil
}

// configurations adds the version in force and those of the period, at most maxVersions.
func (c *collector) configurations(ctx context.Context, hidden []string) error {
	const maxVersions = 50
	infos, err := c.app.API().Versions(ctx)
	if err != nil {
		return err
	}
	var versions []*api.Configuration
	for i, info := range infos { // newest first
		if i > 0 && infos[i-1].At.Before(c.query.Since) {
			break
		} else if i > 0 && !c.query.Until.IsZero() && info.At.After(c.query.Until) {
			continue
		} else if len(versions) == maxVersions {
			c.missing = append(c.missing, fmt.Sprintf("configurations up to version %d are omitted, so their secrets are masked only where a parameter name identifies them", info.Version))
			break
		}
		v, err := c.app.API().Version(ctx, info.Version)
		if err != nil {
			return err
		}
		versions = append(versions, v)
	}
	c.mask = mask.New(append(c.secretParameters(ctx, versions), hidden...)...)
	for _, v := range versions {
		c.mask.Configuration(v.Set()) // one version's secret may stand unmarked in another
		for _, value := range config.SensitiveIn(v.Set()).All() {
			c.mask.Learn(value)
		}
	}
	for _, v := range versions {
		c.files[fmt.Sprintf("configuration/%d.hcl", v.Version)] = []byte(configure.JoinDocuments(c.mask.Configuration(v.Set()).Documents))
	}
	c.json("configuration/versions.json", infos)
	return nil
}

// secretParameters are those that the agents in use declare secret, whatever their names.
func (c *collector) secretParameters(ctx context.Context, versions []*api.Configuration) (names []string) {
	used := map[string]bool{}
	for _, v := range versions {
		if d := decodeQuietly(v); d != nil && d.Policy != nil {
			for r := range static.All(d.Policy.Resources, d.Policy.Templates) {
				if r.Type != "" {
					used[static.Agent(r, d.Policy).String()] = true
				}
			}
		}
	}
	for agent := range used {
		if meta, err := c.app.API().Agent(ctx, agent); err == nil { // else the names of the parameters decide
			for _, p := range meta.Parameters {
				if p.Secret {
					names = append(names, p.Name)
				}
			}
		}
	}
	return names
}

func (c *collector) status(ctx context.Context) {
	st, err := c.app.API().Status(ctx)
	if !c.ok("the status", err) {
		return
	}
	c.json("status.json", st)
	if text, err := statusText(st, &statusView{words: map[string]bool{"full": true}}, false); c.ok("status.txt", err) {
		c.text("status.txt", text)
	}
}

func (c *collector) history(ctx context.Context) {
	events, err := c.app.API().History(ctx, api.HistoryQuery{})
	if !c.ok("the history", err) {
		return
	}
	c.text("transitions.txt", transitionsText(transitionsIn(events, c.query.Period)))
	events = slices.DeleteFunc(events, func(e history.Event) bool { return !c.query.Has(e.At) })
	c.json("history.json", events)
	c.text("history.txt", eventsText(events))
}

func (c *collector) nodes(reports []api.NodeReport) {
	c.missing = append(c.missing, gapsOf(reports)...)
	c.text("log.txt", logText(mergedLog(reports)))
	for _, r := range reports {
		if r.Missing != "" {
			continue
		}
		c.answered = append(c.answered, r.Node)
		folder := "nodes/" + r.Node + "/"
		c.text(folder+"log.txt", logText(mergedLog([]api.NodeReport{r})))
		for name, text := range r.System {
			c.text(folder+name+".txt", text)
		}
		r.Log.Lines, r.System = nil, nil
		c.json(folder+"node.json", r)
	}
}
