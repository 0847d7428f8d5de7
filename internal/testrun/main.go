// Testrun runs 'go test' for 'make test' and 'make soak'. It says what is running, and ends a package
// in which no test begins or ends any more. A run has no other time limit, so a slow machine only takes longer.
//
//	go run ./internal/testrun [-stall 15m] -- FLAGS PACKAGES
//
// It is also the program through which 'go test' starts each test binary: see watch.go.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"time"
)

func main() {
	stall := flag.Duration("stall", 15*time.Minute, "how long a package may go without a test beginning or ending, on an idle machine")
	binary := flag.Bool("watch", false, "the arguments are a test binary with its flags")
	flag.Parse()
	var err error
	if *binary {
		err = watch(exec.Command(flag.Arg(0), flag.Args()[1:]...), *stall, os.Stdout)
	} else {
		err = goTest(*stall, flag.Args())
	}
	if err != nil {
		if !errors.As(err, new(*exec.ExitError)) { // such a program has said why
			fmt.Fprintln(os.Stderr, "testrun:", err)
		}
		os.Exit(1)
	}
}

func goTest(stall time.Duration, args []string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// 'go run' puts its own toolchain first in the PATH.
	cmd := exec.Command("go", append([]string{"test", "-json", "-timeout=0", fmt.Sprintf("-exec='%s' -watch -stall %v", self, stall)}, args...)...)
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
