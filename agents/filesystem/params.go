package filesystem

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
)

// config is what the parameters say.
type config struct {
	device    string
	directory string // cleaned
	fstype    string // "": look at the device
	options   options
	kill      bool // signal the holders at stop
	create    bool // make the directory at start

	helper string // the program that mounts this type on this node; "": the kernel alone
}

// parse reads the parameters and reports all problems at once. With any of them,
// no version of this agent has ever mounted anything.
func parse(values map[string]string) (config, []agents.Problem) {
	r := params.Reader{Values: values}
	c := config{
		device: values["device"], fstype: values["fstype"],
		directory: values["directory"], options: parseOptions(values["options"]),
	}
	if c.device == "" {
		r.Missing("device", "specify the device to mount")
	}
	switch {
	case c.directory == "":
		r.Missing("directory", "specify the mount point")
	case !filepath.IsAbs(c.directory):
		r.Wrong("directory", "%q is not an absolute path; did you mean %q?", c.directory, "/"+c.directory)
	case filepath.Clean(c.directory) == "/":
		r.Wrong("directory", "nothing can be mounted over the root directory")
	default:
		c.directory = filepath.Clean(c.directory)
	}
	if strings.ContainsAny(c.fstype, "/ \t\n,") {
		r.Wrong("fstype", "%q is not a valid file system type", c.fstype)
	}
	for _, name := range []string{"device", "directory", "options"} {
		if strings.ContainsRune(values[name], 0) {
			r.Wrong(name, "the value contains a zero byte")
		}
	}
	if bad := c.options.refused; bad != "" {
		r.Wrong("options", "%s", bad)
	}
	c.kill = r.Word("kill", "holders", "none") == "holders"
	c.create = r.Bool("create-directory", false) || c.options.mkdir
	return c, r.Problems
}

// flaws are what else can never be right. Such a mount may be there all the
// same, made by an earlier version or under another working directory, so
// monitor and stop look for it.
func (c config) flaws() []agents.Problem {
	r := params.Reader{Problems: c.hiding()}
	if why := c.oddDevice(); why != "" {
		r.Wrong("device", "%s", why)
	}
	if bad := c.options.garbled; bad != "" {
		r.Wrong("options", "%s", bad)
	}
	return r.Problems
}

// exclusive says whether the device may be mounted once only: it is a disk's, is
// written to, and neither its subvolumes nor several nodes share it.
func (c config) exclusive() bool {
	family := familyOf(c.fstype)
	return onDisks[family] && family != "gfs2" && family != "ocfs2" && !c.options.bind && !c.options.readOnly && !c.options.subvolume
}

// oddDevice says why a device can not be one of its type, or "".
func (c config) oddDevice() string {
	tag, _, tagged := strings.Cut(c.device, "=")
	family := familyOf(c.fstype)
	switch {
	case c.options.bind || family == "bind":
		if !filepath.IsAbs(c.device) {
			return strconv.Quote(c.device) + " is not an absolute path, which a bind mount requires"
		}
	case family == "nfs":
		if !strings.Contains(c.device, ":") {
			return strconv.Quote(c.device) + " is not SERVER:/PATH"
		}
	case family == "cifs":
		if !strings.HasPrefix(c.device, "//") && !strings.HasPrefix(c.device, `\\`) {
			return strconv.Quote(c.device) + " is not //SERVER/SHARE"
		}
	case c.fstype != "" && !onDisks[family] || filepath.IsAbs(c.device) || tagged && byLink[tag] != "":
	case tagged:
		return strconv.Quote(c.device) + " is neither a path nor UUID=, LABEL=, PARTUUID=, PARTLABEL= or ID=" + params.Meant(tag, tags)
	case strings.Contains(c.device, ":/"):
		return strconv.Quote(c.device) + " looks like a network share; set fstype, such as nfs"
	default:
		return strconv.Quote(c.device) + " is not an absolute path, such as /dev/sdb1"
	}
	return ""
}

// Check reports the parameters that can never be right. It looks at nothing else.
func Check(values map[string]string) []agents.Problem {
	c, problems := parse(values)
	if problems == nil {
		return c.flaws()
	}
	if c.directory != "" && !slices.ContainsFunc(problems, func(p agents.Problem) bool { return p.Parameter == "directory" }) {
		problems = append(problems, c.hiding()...)
	}
	return problems
}

// hiding refuses a directory whose content a mount must not hide.
func (c config) hiding() []agents.Problem {
	var r params.Reader
	if why := hides(c.directory); why != "" {
		r.Wrong("directory", "%s", why)
	}
	return r.Problems
}
