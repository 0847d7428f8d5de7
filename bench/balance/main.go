package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
)

// roleEnv tells a copy of this program what it is.
const roleEnv = "HOLDFAST_BENCH_ROLE"

// topology is the input of "ip -batch" in each namespace; "" is the director's.
var topology = [][2]string{
	{"", `netns add client
		netns add servers
		link add out up type veth peer name out netns client
		link add in up type veth peer name in netns servers
		link set lo up
		address add 10.0.0.100/24 dev out
		address add 10.0.1.1/24 dev in
		route add 10.1.0.0/16 via 10.0.1.2`},
	{"client", `link add direct up type veth peer name direct netns servers
		link set out up
		address add 10.0.0.2/24 dev out
		address add 10.0.2.1/24 dev direct`},
	{"servers", `link set in up
		link set direct up
		link set lo up
		address add 10.0.1.2/24 dev in
		address add 10.0.2.2/24 dev direct
		route add local 10.1.0.0/16 dev lo`},
}

func main() {
	haproxy := flag.String("haproxy", "haproxy", "the program to compare with")
	rounds := flag.Int("rounds", 5, "number of rounds for each balancer")
	checks := flag.Bool("checks", false, "measure 2,000 checks instead of connections")
	flag.Parse()

	var err error
	switch os.Getenv(roleEnv) {
	case "director":
		err = direct(*haproxy, *rounds, *checks)
	case "servers":
		err = http.ListenAndServe(":80", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	default:
		director := child("director", "/proc/self/exe", os.Args[1:]...)
		director.SysProcAttr.Unshareflags = syscall.CLONE_NEWNET | syscall.CLONE_NEWNS
		err = director.Run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "balance:", err)
		os.Exit(1)
	}
}

// child is a process that ends with this one.
func child(role, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), roleEnv+"="+role), os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// direct runs in new network and mount namespaces.
func direct(haproxy string, rounds int, checks bool) error {
	runtime.LockOSThread() // a child ends with the thread that started it
	if err := errors.Join(syscall.Mount("run", "/run", "tmpfs", 0, ""), os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0)); err != nil {
		return err
	}
	for _, part := range topology {
		ip := child("", "ip", "-batch", "-")
		if part[0] != "" {
			ip = child("", "ip", "-netns", part[0], "-batch", "-")
		}
		ip.Stdin = strings.NewReader(part[1] + "\n")
		if err := ip.Run(); err != nil {
			return fmt.Errorf("ip: %w", err)
		}
	}
	agent := balance.New(balance.Config{RunDir: "/run"})
	defer agent.Close()
	if checks {
		return measureChecks(agent)
	}
	return compare(agent, haproxy, rounds)
}

func operate(agent *balance.Agent, action agents.Action, name string, params map[string]string) error {
	r := agent.Run(context.Background(), agents.Request{Resource: name, Action: action, Params: params, Timeout: time.Minute})
	if r.Code != agents.OK {
		return fmt.Errorf("%s of %s: %s", action, name, r)
	}
	return nil
}
