package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// errReported is a failure whose cause another process has printed.
var errReported = errors.New("the tests failed")

type runner struct {
	selection
	rules      table
	self, root string
	stall      time.Duration
	isolated   bool
}

func main() {
	if err := start(); err != nil {
		if !errors.Is(err, errReported) && !errors.As(err, new(*exec.ExitError)) {
			fmt.Fprintln(os.Stderr, "testrun:", err)
		}
		os.Exit(1)
	}
}

func start() (err error) {
	r := runner{rules: parseTable(tiersText)}
	flag.DurationVar(&r.stall, "stall", 15*time.Minute, "how long a package may run without a test starting or finishing, on an idle machine")
	flag.StringVar(&r.root, "root", ".", "the repository")
	flag.BoolVar(&r.isolated, "isolate", true, "as root, give each test binary its own PID, mount and network namespaces")
	tiers := flag.String("tier", "", "the tiers to run (default all)")
	areas := flag.String("area", "", "the areas to run (default all)")
	patterns := flag.String("packages", "./...", "the packages to test, in the order in which they are started")
	list := flag.Bool("list", false, "list the package, name, tier and area of each selected test instead of running the tests")
	stage := flag.String("stage", "", "treat the arguments as a test binary to run, followed by its flags")
	flag.Parse()
	words := func(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }
	r.selection = selection{words(*tiers), words(*areas)}
	if r.self, err = os.Executable(); err != nil {
		return err
	}
	if r.root, err = filepath.Abs(r.root); err != nil {
		return err
	}
	if *stage != "" {
		return r.runStage(*stage, flag.Args())
	}
	if err := r.rules.check(r.selection); err != nil {
		return err
	}
	packages, err := r.selectPackages(words(*patterns), *list)
	if err != nil || *list || len(packages) == 0 {
		return err
	}
	return r.goTest(append(packages, flag.Args()...))
}

// selectPackages returns the packages that have a selected test, so that no other test binary is built.
func (r runner) selectPackages(patterns []string, list bool) (packages []string, err error) {
	// 'go run' puts its own toolchain first in the PATH.
	cmd := exec.Command("go", append([]string{"list", "-find"}, patterns...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, err
	}
	for path := range strings.FieldsSeq(string(out)) {
		tests, _, err := r.rules.split(r.root, short(path), r.selection)
		if err != nil {
			return nil, err
		}
		if len(tests) > 0 {
			packages = append(packages, path)
		}
		if list {
			for _, test := range tests {
				in := r.rules.sectionOf(short(path), test)
				fmt.Println(short(path), test, in.tier, in.area)
			}
		}
	}
	return packages, nil
}

func (r runner) goTest(args []string) error {
	first := "watch"
	if r.isolated {
		first = "isolate"
	}
	wrapper := "'" + strings.Join(r.command(first, nil).Args, "' '") + "'"
	cmd := exec.Command("go", append([]string{"test", "-json", "-timeout=0", "-exec=" + wrapper}, args...)...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	tick := time.NewTicker(30 * time.Second)
	defer tick.Stop()
	return errors.Join(report(events, tick.C, os.Stdout), cmd.Wait())
}

// command returns this program in another stage.
func (r runner) command(stage string, binary []string) *exec.Cmd {
	cmd := exec.Command(r.self, append([]string{
		"-stage=" + stage, "-root=" + r.root, "-stall=" + r.stall.String(),
		"-tier=" + strings.Join(r.tiers, ","), "-area=" + strings.Join(r.areas, ","),
	}, binary...)...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd
}

func (r runner) runStage(stage string, binary []string) error {
	switch stage {
	case "isolate":
		if err := isolate(r.command("init", binary)); !errors.Is(err, errUnprivileged) {
			return err
		}
	case "init":
		return runInit(r.command("watch", binary))
	}
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	pkg, err := filepath.Rel(r.root, dir)
	if err != nil {
		return err
	}
	_, others, err := r.rules.split(r.root, pkg, r.selection)
	if err != nil {
		return err
	}
	return watch(exec.Command(binary[0], withSkipped(binary[1:], others)...), r.stall, os.Stdout)
}

// withSkipped adds tests to those that the flags of a test binary skip. -run remains free for the developer.
func withSkipped(flags, tests []string) []string {
	if len(tests) == 0 {
		return flags
	}
	skip := "-test.skip=^(" + strings.Join(tests, "|") + ")$"
	for _, f := range flags {
		if pattern, ok := strings.CutPrefix(f, "-test.skip="); ok {
			skip += "|" + pattern
		}
	}
	return append(slices.Clip(flags), skip)
}
