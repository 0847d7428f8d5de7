package etcd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/grpc/status"
)

// probeChecks are the checks of /livez and /readyz, with etcd's names.
var probeChecks = []struct {
	probe, name string
	run         func(*Server, context.Context) error
}{
	{"livez", "serializable_read", (*Server).checkCopy},
	{"readyz", "data_corruption", (*Server).checkCopy},
	{"readyz", "serializable_read", (*Server).checkCopy},
	{"readyz", "linearizable_read", (*Server).checkRead},
	{"readyz", "non_learner", (*Server).checkVoter},
}

// IsProbe reports whether a request asks for the version or the health, which requires no credential.
func IsProbe(r *http.Request) bool {
	probe, _ := probePath(r)
	return probe == "livez" || probe == "readyz" || r.URL.Path == "/health" || r.URL.Path == "/version"
}

func probePath(r *http.Request) (probe, check string) {
	probe, check, _ = strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	return probe, check
}

// Probe answers a request for which [IsProbe] is true.
func (s *Server) Probe(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/version":
		sendJSON(w, http.StatusOK, map[string]string{"etcdserver": Version, "etcdcluster": Version, "storage": Version})
	case "/health":
		if reason := s.unhealthy(r); reason != "" {
			sendJSON(w, http.StatusServiceUnavailable, map[string]string{"health": "false", "reason": reason})
			return
		}
		sendJSON(w, http.StatusOK, map[string]string{"health": "true", "reason": ""})
	default:
		s.runChecks(w, r)
	}
}

// unhealthy returns the reason why /health fails, or "".
func (s *Server) unhealthy(r *http.Request) string {
	query := r.URL.Query()
	err, needsLeader := s.store.Err(), query.Get("serializable") != "true"
	if needsLeader && !s.store.Log.View().Quorum {
		return "RAFT NO LEADER"
	}
	if needsLeader {
		err = s.checkRead(r.Context()) // also brings the alarms up to date
	}
	for _, a := range s.alarms() {
		if !slices.Contains(query["exclude"], a.Alarm.String()) {
			return "ALARM " + a.Alarm.String()
		}
	}
	if err != nil {
		return "RANGE ERROR:" + status.Convert(err).Message()
	}
	return ""
}

func (s *Server) runChecks(w http.ResponseWriter, r *http.Request) {
	probe, only := probePath(r)
	query, report, failed := r.URL.Query(), "", false
	for _, c := range probeChecks {
		if c.probe != probe || only != c.name && (only != "" || slices.Contains(query["exclude"], c.name)) {
			continue
		}
		if err := c.run(s, r.Context()); err != nil {
			report, failed = report+fmt.Sprintf("[-]%s failed: %s\n", c.name, status.Convert(err).Message()), true
		} else {
			report += fmt.Sprintf("[+]%s ok\n", c.name)
		}
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	switch {
	case failed:
		http.Error(w, report, http.StatusServiceUnavailable)
	case only != "" && report == "":
		http.NotFound(w, r)
	case query.Has("verbose"):
		fmt.Fprintln(w, report+"ok")
	default:
		fmt.Fprintln(w, "ok")
	}
}

func (s *Server) checkCopy(context.Context) error { return s.store.Err() }

func (s *Server) checkRead(ctx context.Context) error {
	_, err := s.store.Latest(ctx)
	return err
}

func (s *Server) checkVoter(context.Context) error {
	if v := s.store.Log.View(); !v.Named(v.SelfName).Voter {
		return errors.New("not supported for learner")
	}
	return nil
}
