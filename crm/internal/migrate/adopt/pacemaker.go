package adopt

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Pacemaker is the Pacemaker and Corosync of one machine.
type Pacemaker struct {
	Root string // of the machine's files
	Run  func(ctx context.Context, program string, args ...string) ([]byte, error)
}

// Installed is the Pacemaker of this machine.
func Installed() *Pacemaker { return &Pacemaker{Root: "/", Run: run} }

const (
	corosyncFile = "/etc/corosync/corosync.conf"
	cibFile      = "/var/lib/pacemaker/cib/cib.xml"
)

func (p *Pacemaker) path(name string) string { return filepath.Join(p.Root, name) }

// run returns what a program prints. The variables CIB_file and CIB_shadow would point
// Pacemaker's tools at a copy, so that maintenance would never reach the cluster.
func run(ctx context.Context, program string, args ...string) ([]byte, error) {
	if isThisProgram(program) {
		return nil, refusef("%s on this machine is Holdfast's replacement: this command needs Pacemaker's tools", program)
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "CIB_") })
	cmd.Env = append(cmd.Env, "LC_ALL=C")
	var errs bytes.Buffer
	cmd.Stderr = &errs
	out, err := cmd.Output()
	switch {
	case errors.Is(err, exec.ErrNotFound):
		return nil, fmt.Errorf("%s is not installed, or not in PATH: run this command on a node of a Pacemaker cluster", program)
	case err != nil:
		return nil, fmt.Errorf("%s %s: %s", program, args[0], cmp.Or(plain.Line(errs.String(), 600), err.Error()))
	}
	return out, nil
}

func isThisProgram(program string) bool {
	path, _ := exec.LookPath(program) // a program that is missing fails when it is run
	tool, err := os.Stat(path)
	if err != nil {
		return false
	}
	self, err := os.Stat("/proc/self/exe")
	return err == nil && os.SameFile(tool, self)
}

func (p *Pacemaker) do(ctx context.Context, program string, args ...string) error {
	_, err := p.Run(ctx, program, args...)
	return err
}

// query reads the live CIB.
func (p *Pacemaker) query(ctx context.Context) (*snapshot, error) {
	text, err := p.Run(ctx, "cibadmin", "--query")
	if err != nil {
		return nil, err
	}
	return readSnapshot(text)
}

// onDisk reads the CIB with which a stopped Pacemaker would start.
func (p *Pacemaker) onDisk() (*snapshot, error) {
	text, err := os.ReadFile(p.path(cibFile))
	if err != nil {
		return nil, err
	}
	return readSnapshot(text)
}

func (p *Pacemaker) nodeName(ctx context.Context) (string, error) {
	name, err := p.Run(ctx, "crm_node", "--name")
	return strings.TrimSpace(string(name)), err
}

var linkAddress = model.Pattern(`(?m)^\s+(?:addr|id)\s*= (\S+)`)

// addresses asks Corosync, because corosync.conf may have host names.
func (p *Pacemaker) addresses(ctx context.Context) ([]string, error) {
	out, err := p.Run(ctx, "corosync-cfgtool", "-s")
	return lists.Map(linkAddress().FindAllSubmatch(out, -1), func(m [][]byte) string { return string(m[1]) }), err
}

// mark creates the marker. That fails if it exists, so only one node can be the first.
func (p *Pacemaker) mark(ctx context.Context, m *marker) error {
	set := fmt.Sprintf(`<cluster_property_set id="%[1]s"><nvpair id="%[1]s-marker" name="%[1]s" value="%[2]s"/></cluster_property_set>`, markerName, html.EscapeString(m.String()))
	return p.do(ctx, "cibadmin", "--create", "--scope", "crm_config", "--xml-text", set)
}

func (p *Pacemaker) unmark(ctx context.Context) error {
	return p.do(ctx, "cibadmin", "--delete", "--scope", "crm_config", "--xml-text", `<cluster_property_set id="`+markerName+`"/>`)
}

func (p *Pacemaker) setProperty(ctx context.Context, name, value string) error {
	return p.do(ctx, "crm_attribute", "--type=crm_config", "--name="+name, "--update="+value)
}

// setAttribute sets an until-reboot attribute. The value is joined to its option, because a
// negative score would be read as options.
func (p *Pacemaker) setAttribute(ctx context.Context, node, name, value string) error {
	return p.do(ctx, "crm_attribute", "--lifetime=reboot", "--node="+node, "--name="+name, "--update="+value)
}

// simulate returns what Pacemaker would do with a CIB, if a node failed or, with "", as it is.
func (p *Pacemaker) simulate(ctx context.Context, text []byte, failed string) (steps []string, err error) {
	dir, err := os.MkdirTemp("", "holdfast-adopt")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	input, output := filepath.Join(dir, "cib.xml"), filepath.Join(dir, "graph.xml")
	if err := os.WriteFile(input, text, 0o600); err != nil {
		return nil, err
	}
	args := []string{"--run", "--quiet", "--xml-file=" + input, "--save-graph=" + output}
	if failed != "" {
		args = append(args, "--node-fail="+failed)
	}
	if err := p.do(ctx, "crm_simulate", args...); err != nil {
		return nil, err
	}
	graph, err := os.ReadFile(output)
	if err != nil {
		return nil, err
	}
	return graphSteps(graph, failed)
}

// install replaces the CIB of a stopped Pacemaker. The signature of the old one goes first:
// with a wrong signature Pacemaker would fall back on an archived CIB, which is not in maintenance.
func (p *Pacemaker) install(text []byte) error {
	path := p.path(cibFile)
	folder, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	if err := os.Remove(path + ".sig"); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	owner := folder.Sys().(*syscall.Stat_t)
	return durable.Replace(path, 0o600, func(f *os.File) error {
		return errors.Join(durable.Bytes(text)(f), f.Chown(int(owner.Uid), int(owner.Gid)))
	})
}

// restoreDelays gives the attributes of ping resources their dampening again. Pacemaker takes a delay
// from the update that creates an attribute, and the copy has none. The services do not depend on
// this, so a failure is only reported.
func (a *Adoption) restoreDelays(ctx context.Context, rec *record, c *policy.Config) {
	for _, r := range primitives(c) {
		if r.Class != "ocf" || r.Provider != "pacemaker" || r.Type != "ping" {
			continue
		}
		name, delay := parameter(r, "name", "pingd"), parameter(r, "dampen", "5s")
		if _, copied := rec.Attributes[name]; !copied {
			continue
		}
		if err := a.Pacemaker.do(ctx, "attrd_updater", "--update-delay", "--node="+rec.Node, "--name="+name, "--delay="+delay); err != nil {
			a.step("changes to the attribute %s take effect without the dampen delay until you restart %s: %v", name, r.ID, err)
		}
	}
}

// parameter is the value that a resource has for a parameter without a rule.
func parameter(r *policy.Resource, name, fallback string) string {
	return cmp.Or(static.Lookup(r.Params, name).Text, fallback)
}
