package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// Config says how to show the demo.
type Config struct {
	Executable string    // the program; empty: the running one
	Out        io.Writer // the story
	JSON       bool      // the story as JSON, one event a line
	Keep       bool      // leave it running at the end, until ctx ends
	Hosts      bool      // network namespaces instead of loopback; needs root
	Version    string    // of the program
	Logger     hclog.Logger
}

// stage is where the story plays.
type stage interface {
	// open makes the nodes and has them form a cluster; what happens is told.
	open(ctx context.Context, tell func(node, text string)) error
	// client asks a node's daemon.
	client(node string) *api.Client
	// kill ends all of a node at once.
	kill(node string) error
	// configuration is what the cluster is to run.
	configuration() string
	// service is where the client finds it.
	service() netip.AddrPort
	// probe asks the service until it is stopped.
	probe() *hosts.Probe
	// place says where it plays; hints how to look into it by hand, once open.
	place() string
	hints() []string
	// close ends and removes everything; failed says that somebody will want
	// to read the logs.
	close(failed bool) error
}

var nodes = []string{"n1", "n2", "n3"}

// Run shows the demo.
func Run(ctx context.Context, cfg Config) (err error) {
	if cfg.Executable == "" {
		if cfg.Executable, err = os.Executable(); err != nil {
			return fmt.Errorf("the demo cannot find its own executable: %w", err)
		}
	}
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	began := time.Now()
	tale := &story{out: cfg.Out, json: cfg.JSON, began: began}
	var s stage
	if cfg.Hosts {
		s, err = newNamespaces(cfg)
	} else {
		s, err = newLoopback(cfg)
	}
	if err != nil {
		return err
	}
	defer func() {
		failed := err != nil && ctx.Err() == nil
		if err != nil && !failed {
			err = errors.New("interrupted") // whatever was under way then
		}
		err = errors.Join(err, s.close(failed))
		if err == nil {
			tale.tell(event{Event: "ended", Text: "all nodes stopped and removed"})
		}
	}()
	tale.tell(event{Event: "began", Text: "three nodes on this machine, in " + s.place()})
	if err := s.open(ctx, func(node, text string) { tale.tell(event{Event: "node", Node: node, Text: text}) }); err != nil {
		return err
	}
	if err := (&play{stage: s, tale: tale}).run(ctx); err != nil {
		return err
	}
	if cfg.Keep {
		tale.heading("The cluster runs until you press Ctrl-C. To explore it, run in another terminal:")
		for _, h := range s.hints() {
			tale.line("  " + h)
		}
		<-ctx.Done()
	}
	return nil
}

// event is something that happened.
type event struct {
	At    float64 `json:"at"` // seconds since the demo began
	Event string  `json:"event"`
	Node  string  `json:"node,omitempty"`
	Text  string  `json:"text"`
	After float64 `json:"after-failure,omitempty"` // seconds since the node was killed
}

// story tells what happens, to people or to programs.
type story struct {
	out    io.Writer
	json   bool
	began  time.Time
	failed time.Time // when the node was killed
}

func (s *story) tell(e event) { s.tellAt(time.Now(), e) }

// tellAt tells an event that happened at a time.
func (s *story) tellAt(at time.Time, e event) {
	e.At = seconds(at.Sub(s.began))
	if !s.failed.IsZero() && at.After(s.failed) {
		e.After = seconds(at.Sub(s.failed))
	}
	if s.json {
		line, err := json.Marshal(e)
		if err == nil {
			fmt.Fprintf(s.out, "%s\n", line)
		}
		return
	}
	text := e.Text
	if e.Node != "" {
		text = fmt.Sprintf("%-3s %s", e.Node, text)
	}
	after := strings.Repeat(" ", 9)
	if e.After > 0 {
		after = fmt.Sprintf("  +%5.2fs", e.After)
	}
	fmt.Fprintf(s.out, "%7.2fs%s  %s\n", e.At, after, text)
}

func seconds(d time.Duration) float64 {
	return float64(d.Round(time.Millisecond)) / float64(time.Second)
}

// heading and line are for people only.
func (s *story) heading(text string) { s.line(""); s.line(text) }

func (s *story) line(text string) {
	if !s.json {
		fmt.Fprintln(s.out, text)
	}
}

// block prints indented text.
func (s *story) block(text string) {
	for line := range strings.Lines(strings.TrimRight(text, "\n") + "\n") {
		s.line(strings.TrimRight("        "+line, "\n "))
	}
}

// Serve is the demo's service: a web server that says which node it runs on
// (HOLDFAST_NODE, which the agent sets). It ends with ctx.
func Serve(ctx context.Context, address string) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return fmt.Errorf("the demo's web server: %w", err)
	}
	name := os.Getenv("HOLDFAST_NODE")
	since := time.Now().UTC()
	server := &http.Server{ReadHeaderTimeout: 5 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("Connection", "close")
		fmt.Fprintf(w, "%s serves since %s\n", name, since.Format("15:04:05.000000"))
	})}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	if err := server.Serve(listener); ctx.Err() == nil {
		return fmt.Errorf("the demo's web server: %w", err)
	}
	return nil
}
