package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const (
	module = "github.com/holdfast-ha/holdfast/"
	root   = "../.."
)

// mayNotImport lists the forbidden imports, each with its reason.
var mayNotImport = []struct{ who, what, why string }{
	{"membership", "crm", "membership knows nothing of resources: it can be understood, tested and trusted alone"},
	{"membership", "fencing", "a node is declared lost without regard to how it will be fenced"},
	{"membership", "agents", "the four libraries never import each other"},
	{"membership", "policy", "the four libraries never import each other"},
	{"fencing", "crm", "a fence operation needs devices and a target, not a cluster manager"},
	{"fencing", "membership", "the four libraries never import each other"},
	{"fencing", "agents", "the four libraries never import each other"},
	{"fencing", "policy", "the four libraries never import each other"},
	{"agents", "crm", "an agent knows one resource on this node and nothing else"},
	{"agents", "membership", "the four libraries never import each other"},
	{"agents", "fencing", "the four libraries never import each other"},
	{"agents", "policy", "the four libraries never import each other"},
	{"policy", "crm", "policy decides on what it is given"},
	{"policy", "membership", "the four libraries never import each other"},
	{"policy", "fencing", "the four libraries never import each other"},
	{"policy", "agents", "the four libraries never import each other"},
	{"crm/state", "crm/control", "the state does not know who decides on it"},
	{"crm/state", "crm/config", "Apply decodes nothing: another version's decoder must not give another state"},
	{"crm/state", "membership", "the state machine is fed, it does not know by whom"},
	{"crm/state", "crm/internal/store/kv", "no application can change the cluster's state"},
	{"crm/control", "crm/internal/store", "no application can make a decision differ"},
	{"crm/control", "membership", "the controller is told who is here"},
	{"crm/control", "agents", "the controller orders, executors run"},
	{"crm/internal/decide", "crm/control", "a decision follows from the state alone"},
	{"crm/executor", "crm/control", "an executor carries out and never decides"},
	{"crm/executor", "membership", "an executor is given its orders and a way to report"},
	{"crm/api", "crm/daemon", "the API asks a Backend, so that it can be tested without one"},
	{"crm/config", "crm/state", "a language, not a cluster"},
	{"crm/fencejob", "crm/control", "who is fenced is decided before"},
	{"crm/internal/node/fenceloop", "fencing/executor", "the fencing loop decides; its drivers run the devices"},
	{"crm/internal/node/fenceloop", "crm/executor", "the fencing loop decides; its drivers stop the resources"},
	{"crm/sim", "crm/daemon", "the daemon's loops have goroutines and a clock: the simulator carries out what the pure parts say"},
}

// pure are the packages whose code takes events and time and returns effects.
var pure = []string{"crm/internal/sites/protocol", "internal/sbdmessage", "crm/internal/observe/metrics", "crm/internal/fleet/roller", "crm/internal/fleet/rollview", "crm/internal/fleet/settings", "crm/internal/fleet/roll", "crm/internal/fleet/nodeset", "crm/internal/fleet/file", "crm/internal/jobs/jobstate", "crm/internal/jobs/schedule", "crm/internal/jobs/scheduler", "crm/internal/jobs/jobview", "crm/internal/store/zkwire", "crm/internal/store/znode", "crm/internal/store/zkserve", "crm/internal/store/kv", "crm/internal/store/auth", "crm/internal/store/lane", "crm/internal/store/share", "crm/internal/store/names", "crm/internal/finding", "crm/internal/change/inquiry", "crm/internal/change/preview", "crm/internal/change/guard", "crm/internal/change/rules", "crm/internal/fleet/rollrules", "crm/internal/jobs/jobrules", "crm/internal/sites/siterules", "crm/internal/service/db/dbrules", "crm/internal/service/lb/lbrules", "crm/internal/service/track/trackrules", "policy", "crm/state", "crm/state/internal/tree", "crm/state/internal/reconfig", "crm/control", "crm/internal/decide", "crm/internal/fault", "crm/internal/service/reach", "internal/trait", "crm/fencejob", "crm/internal/fencerace", "crm/internal/node/fenceloop", "crm/internal/node/lease", "crm/internal/node/standalone", "crm/internal/access/rights", "membership/core", "fencing", "fencing/selffence", "agents/balance/internal/table"}

// impure are imports by which time, chance, the machine or other goroutines
// would enter.
var impure = map[string]string{
	"os": "I/O", "os/exec": "I/O", "net": "I/O", "net/http": "I/O", "io/fs": "I/O", "syscall": "I/O", "golang.org/x/sys/unix": "I/O",
	"sync": "goroutines", "sync/atomic": "goroutines", "context": "goroutines",
	"math/rand": "chance", "math/rand/v2": "chance", "crypto/rand": "chance",
	"log": "logging", "log/slog": "logging", "github.com/hashicorp/go-hclog": "logging",
}

// clock are the functions of package time that look at the clock.
var clock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker"}

type file struct {
	path string // relative to the repository
	dir  string
	ast  *ast.File
}

var parseSources = sync.OnceValues(func() (files []file, err error) {
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (strings.HasPrefix(d.Name(), ".") && d.Name() != ".." || d.Name() == "testdata"):
			return filepath.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		rel := filepath.ToSlash(strings.TrimPrefix(path, root+"/"))
		files = append(files, file{path: rel, dir: filepath.ToSlash(filepath.Dir(rel)), ast: parsed})
		return nil
	})
	return files, err
})

// sources returns every Go file that is not a test.
func sources(t *testing.T) []file {
	t.Helper()
	files, err := parseSources()
	if err != nil {
		t.Fatal(err)
	}
	if len(files) < 20 {
		t.Fatalf("only %d files found: the walk is wrong", len(files))
	}
	return files
}

func within(dir, pkg string) bool { return dir == pkg || strings.HasPrefix(dir, pkg+"/") }

func TestImportsPointOneWay(t *testing.T) {
	for _, f := range sources(t) {
		for _, imp := range f.ast.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			pkg, own := strings.CutPrefix(path, module)
			if !own {
				continue
			}
			for _, rule := range mayNotImport {
				if within(f.dir, rule.who) && within(pkg, rule.what) {
					t.Errorf("%s imports %s: %s", f.path, pkg, rule.why)
				}
			}
		}
	}
}

func TestPureCoresStayPure(t *testing.T) {
	for _, f := range sources(t) {
		if !slices.Contains(pure, f.dir) {
			continue
		}
		for _, imp := range f.ast.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			if why, bad := impure[path]; bad {
				t.Errorf("%s imports %s: a pure core has no %s", f.path, path, why)
			}
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s starts a goroutine", f.path)
			case *ast.SelectorExpr:
				if x, ok := n.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains(clock, n.Sel.Name) {
					t.Errorf("%s calls time.%s: time is an argument", f.path, n.Sel.Name)
				}
			}
			return true
		})
	}
}

// TestEveryPackageTellsItsStory: each package has a package comment, in doc.go
// unless it is a command or has one file.
func TestEveryPackageTellsItsStory(t *testing.T) {
	told, count := map[string]bool{}, map[string]int{}
	for _, f := range sources(t) {
		count[f.dir]++
		if f.ast.Doc != nil {
			told[f.dir] = true
		}
	}
	for dir := range count {
		if !told[dir] {
			t.Errorf("package %s has no package comment", dir)
		}
		if _, err := os.Stat(filepath.Join(root, dir, "doc.go")); err != nil && count[dir] > 3 {
			t.Errorf("package %s has %d files and no doc.go", dir, count[dir])
		}
	}
}

func TestNothingIsCalledUtil(t *testing.T) {
	for _, f := range sources(t) {
		if slices.Contains([]string{"util", "utils", "common", "helpers", "types", "misc"}, f.ast.Name.Name) {
			t.Errorf("%s: a package called %s says nothing about what is in it", f.path, f.ast.Name.Name)
		}
		for _, d := range f.ast.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv == nil && fn.Name.Name == "init" {
				t.Errorf("%s has an init function: nothing happens by import", f.path)
			}
		}
	}
}

// renameio does not sync the directory, so a power cut can undo its writes.
func TestOnlyDurableUsesRenameio(t *testing.T) {
	for _, f := range sources(t) {
		for _, imp := range f.ast.Imports {
			if strings.Contains(imp.Path.Value, "google/renameio") && f.dir != "internal/durable" {
				t.Errorf("%s imports renameio: use internal/durable", f.path)
			}
		}
	}
}
