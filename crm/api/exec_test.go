package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/settings"
)

// linked is a daemon under any name, which reaches other members at addresses on loopback.
type linked struct {
	*fakeDaemon
	name    string
	members map[string]string
}

func newLinked(t *testing.T, name string) *linked {
	return &linked{newFakeDaemon(t, "n1", "n2", "n3"), name, map[string]string{}}
}

func (l *linked) Self() string { return l.name }

func (l *linked) DialMember(ctx context.Context, node string) (net.Conn, error) {
	if l.members[node] == "" {
		return nil, errors.New("no route")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", l.members[node])
}

// link has a handler answer as a member, to which the caller is n1.
func (l *linked) link(t *testing.T, node string, h http.Handler) {
	s := httptest.NewUnstartedServer(h)
	s.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
		return context.WithValue(ctx, peerKey{}, peer{name: "n1"})
	}
	s.Start()
	t.Cleanup(s.Close)
	l.members[node] = s.Listener.Addr().String()
}

func (l *linked) handler() http.Handler { return NewServer(l, hclog.NewNullLogger()).Handler() }

func (f *fakeDaemon) setFleet(fleet settings.Fleet) {
	f.mu.Lock()
	defer f.mu.Unlock()
	st := *f.state
	st.Config.Cluster.Fleet, f.state = fleet, &st
}

func runOn(nodes string, command ...string) remoteexec.Run {
	return remoteexec.Run{Order: remoteexec.Order{On: nodes}, Command: command}
}

func TestEachNodeHasItsOwnOutcome(t *testing.T) {
	off := newLinked(t, "n2")
	off.setFleet(settings.Fleet{Off: true})
	var asked atomic.Int32
	for name, x := range map[string]struct {
		member http.Handler
		result remoteexec.Result
		why    string
	}{
		"well":         {newLinked(t, "n2").handler(), remoteexec.OK, ""},
		"switched off": {off.handler(), remoteexec.Failed, `run = "off"`},
		"older":        {http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { send(w, http.StatusNotFound, &Error{Kind: NoSuch}) }), remoteexec.Unreached, "older version"},
		"breaking":     {http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked.Add(1); panic(http.ErrAbortHandler) }), remoteexec.Unknown, "broke"},
	} {
		n1 := newLinked(t, "n1")
		n1.link(t, "n2", x.member)
		n1.silent = map[string]bool{"n3": true}
		all, err := serve(t, n1).Exec(t.Context(), runOn("@all", "true"), nil)
		if err != nil || all[0].Result != remoteexec.OK || all[1].Result != x.result || !strings.Contains(all[1].Why, x.why) || all[2].Result != remoteexec.Unreached {
			t.Errorf("%s: %#v, %v", name, all, err)
		}
	}
	if asked.Load() != 1 {
		t.Errorf("the member was asked %d times", asked.Load())
	}
}

func TestTheAuditComesFirstAndNeedsNoMajority(t *testing.T) {
	for _, quorum := range []bool{true, false} {
		n1 := newLinked(t, "n1")
		n1.quorum = quorum
		run := runOn("n1", "true", "-phunter2")
		run.By = "somebody else"
		all, err := serve(t, n1).Exec(t.Context(), run, func(p remoteexec.Progress) {
			if audit := n1.State().Audit; p.Nodes != nil {
				recorded := len(audit) > 0 && audit[len(audit)-1].What == "run true on n1" && audit[len(audit)-1].By != run.By
				if recorded != quorum || (p.Warning == "") != quorum {
					t.Errorf("quorum %v: %+v, %q", quorum, audit, p.Warning)
				}
			}
		})
		if err != nil || all.Code() != 0 {
			t.Errorf("quorum %v: %#v, %v", quorum, all, err)
		}
	}
}

func TestAnInterruptReachesTheOtherNode(t *testing.T) {
	n1, n2, ended := newLinked(t, "n1"), NewServer(newLinked(t, "n2"), hclog.NewNullLogger()), make(chan struct{})
	n1.link(t, "n2", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer close(ended)
		n2.Handler().ServeHTTP(w, r)
	}))
	ctx, cancel := context.WithCancel(t.Context())
	all, err := serve(t, n1).Exec(ctx, runOn("n2", remoteexec.Shell("echo begun; exec sleep 1000")...), func(p remoteexec.Progress) {
		if p.Stdout != nil {
			cancel()
		}
	})
	if <-ended; err != nil || all[0].Result != remoteexec.Unknown {
		t.Errorf("%#v, %v", all, err)
	}
	n2.errands.Close(t.Context())
}

func TestAFileGoesOnWhenANodeFails(t *testing.T) {
	n1, n2 := newLinked(t, "n1"), newLinked(t, "n2")
	n1.link(t, "n2", n2.handler())
	n1.link(t, "n3", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.CopyN(io.Discard, r.Body, 1<<20)
		panic(http.ErrAbortHandler)
	}))
	local, content := filepath.Join(t.TempDir(), "package"), bytes.Repeat([]byte("0123456789"), 2*maxBody/10)
	if err := os.WriteFile(local, content, 0o600); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "new", "package")
	c := serve(t, n1)
	all, err := c.CopyFile(t.Context(), local, remoteexec.Put{Order: remoteexec.Order{On: "@all"}, Path: path}, nil)
	if err != nil || strings.Join(all.Failed(), ",") != "n3" {
		t.Fatalf("%#v, %v", all, err)
	}
	var back []byte
	all, err = c.FetchFile(t.Context(), remoteexec.Get{Order: remoteexec.Order{On: "n2"}, Path: path}, func(p remoteexec.Progress) { back = append(back, p.Stdout...) })
	if info, _ := os.Stat(path); err != nil || all.Code() != 0 || !bytes.Equal(back, content) || info.Mode() != 0o600 {
		t.Errorf("%#v, %v, %d bytes, %v", all, err, len(back), info)
	}
}

func TestTheFleetBlockAllowsSingleCommands(t *testing.T) {
	f, s := withACLs(t, withRoles)
	f.setFleet(settings.Fleet{Allow: map[string][]string{"ops": {"echo *"}}})
	local := func(user, group string) context.Context {
		return context.WithValue(t.Context(), peerKey{}, peer{kind: UserCaller, ids: &accounts.IDs{}, person: func() Person {
			return Person{Name: user + "@n1", User: user, Groups: []string{group}}
		}})
	}
	const echo = `{"on":"n1","command":["echo","hello"]`
	for name, x := range map[string]struct {
		who         context.Context
		route, body string
		allowed     bool
	}{
		"the pattern":     {local("lena", "ops"), "exec", echo + "}", true},
		"configure":       {local("conny", "users"), "exec", `{"on":"n1","command":["true"]}`, true},
		"another command": {local("lena", "ops"), "exec", `{"on":"n1","command":["/bin/sh","-c","echo"]}`, false},
		"another group":   {local("otto", "users"), "exec", echo + "}", false},
		"no role":         {local("nobody", "ops"), "exec", echo + "}", false},
		"another user":    {local("lena", "ops"), "exec", echo + `,"user":"nobody"}`, false},
		"input":           {local("lena", "ops"), "exec", echo + `,"input":"eA=="}`, false},
		"a file":          {local("lena", "ops"), "exec/get", `{"on":"n1","path":"/etc/passwd"}`, false},
		"a link":          {WithPerson(t.Context(), Person{User: "lena", Groups: []string{"ops"}}), "exec", echo + "}", false},
	} {
		before := f.State()
		w := ask(x.who, s, "POST /v1/"+x.route, x.body)
		if ran := strings.Contains(w.Body.String(), `"result":"ok"`); ran != x.allowed || !ran && (w.Code != http.StatusForbidden || f.State() != before) {
			t.Errorf("%s: %d %s", name, w.Code, w.Body)
		}
	}
}

func TestACommandEndsWithItsRight(t *testing.T) {
	_, s := withACLs(t, withRoles)
	w, ended := firstWrite{httptest.NewRecorder(), make(chan struct{})}, make(chan struct{})
	go func() {
		defer close(ended)
		s.Handler().ServeHTTP(w, httptest.NewRequestWithContext(as(t, "conny"), http.MethodPost, "/v1/exec", strings.NewReader(`{"on":"n1","command":["sleep","1000"]}`)))
	}()
	<-w.begun
	commit(t, s, strings.Replace(withRoles, `"conny"`, `"conrad"`, 1))
	<-ended
	s.errands.Close(t.Context())
}

// slowHandshakes is a daemon whose connections fail after a second.
type slowHandshakes struct {
	*fakeDaemon
	begun atomic.Int32
}

func (s *slowHandshakes) DialMember(context.Context, string) (net.Conn, error) {
	s.begun.Add(1)
	<-time.After(time.Second)
	return nil, errors.New("no route")
}

func TestACommandOpensFewConnectionsAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var names []string
		for i := range 100 {
			names = append(names, fmt.Sprint("n", i+1))
		}
		n1 := &slowHandshakes{fakeDaemon: newFakeDaemon(t, names...)}
		run, done := runOn("n[2-100]", "true"), make(chan error)
		go func() {
			done <- NewServer(n1, hclog.NewNullLogger()).errands.Spread(&ops.Request{Ctx: t.Context()}, &run, nil, func(remoteexec.Progress) error { return nil })
		}()
		<-time.After(900 * time.Millisecond)
		first := n1.begun.Load()
		if err := <-done; err != nil || first != 16 || n1.begun.Load() != 99 {
			t.Errorf("%d connections at first, %d in total: %v", first, n1.begun.Load(), err)
		}
	})
}

// busyOnce is a daemon whose first connection times out.
type busyOnce struct {
	*linked
	tried atomic.Bool
}

func (b *busyOnce) DialMember(ctx context.Context, node string) (net.Conn, error) {
	if !b.tried.Swap(true) {
		return nil, context.DeadlineExceeded
	}
	return b.linked.DialMember(ctx, node)
}

func TestACommandReachesABusyNode(t *testing.T) {
	n1 := &busyOnce{linked: newLinked(t, "n1")}
	n1.link(t, "n2", newLinked(t, "n2").handler())
	if all, err := serve(t, n1).Exec(t.Context(), runOn("n2", "true"), nil); err != nil || all[0].Result != remoteexec.OK {
		t.Errorf("%#v, %v", all, err)
	}
}
