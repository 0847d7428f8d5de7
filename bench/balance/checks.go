package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
)

const (
	virtualServers = 16
	serversOfEach  = balance.MaxChecks / virtualServers
	checkInterval  = 2 * time.Second
	observation    = 5 * checkInterval
)

// measureChecks runs as many checks as a node may have against servers in another process.
func measureChecks(agent *balance.Agent) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := child("servers", "ip", "netns", "exec", "servers", self).Start(); err != nil {
		return err
	}
	for _, kind := range []string{"tcp", "http"} {
		if err := operateAll(agent, agents.Start, kind); err != nil {
			return err
		}
		time.Sleep(2 * checkInterval) // until all have a verdict
		before := processorTime(0)
		time.Sleep(observation)
		used, good := processorTime(0)-before, 0
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		for i := range virtualServers {
			st, err := agent.Status(context.Background(), fmt.Sprint("lb", i))
			if err != nil {
				return err
			}
			good += st.Good
		}
		fmt.Printf("%d %s checks every %s: %.1f %% of a core, %d MiB, %d servers healthy\n",
			balance.MaxChecks, kind, checkInterval, 100*used.Seconds()/observation.Seconds(), (m.HeapInuse+m.StackInuse)>>20, good)
		if err := operateAll(agent, agents.Stop, kind); err != nil {
			return err
		}
	}
	return nil
}

func operateAll(agent *balance.Agent, action agents.Action, kind string) error {
	for i := range virtualServers {
		var servers strings.Builder
		for j := range serversOfEach {
			fmt.Fprintf(&servers, "s%d=10.1.%d.%d:80 ", j, i, j+1)
		}
		if err := operate(agent, action, fmt.Sprint("lb", i), map[string]string{
			"address": "10.0.0.100", "listen": fmt.Sprint("tcp:", 8000+i), "server": servers.String(),
			"checks": fmt.Sprintf("%s interval=%s timeout=1s", kind, checkInterval),
		}); err != nil {
			return err
		}
	}
	return nil
}
