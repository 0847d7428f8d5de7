package api

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/fleetops"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

// execNeed lets the fleet block allow single commands to local users who may look.
func (s *Server) execNeed(r *http.Request) need {
	n := need{role: RoleConfigure}
	caller, _ := r.Context().Value(peerKey{}).(peer)
	if caller.ids == nil || len(s.backend.State().Config.Cluster.Fleet.Allow) == 0 {
		return n
	}
	run, ok := peek[remoteexec.Run](r)
	if n.because = "the fleet block does not allow you to run this command"; run.User != "" || len(run.Input) > 0 {
		n.because = "the fleet block does not allow running commands with input or as another user"
	} else if ok {
		n.or = func(has Rights) bool {
			return has.Has(RoleLook) && s.backend.State().Config.Cluster.Fleet.Allows(has.Groups, run.Command)
		}
	}
	return n
}

// postFile takes a line of JSON, and after it the file.
func (s *Server) postFile(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	_ = control.EnableFullDuplex() // HTTP/2 always is
	body := bufio.NewReaderSize(patientBody{r.Body, control}, 64<<10)
	line, err := body.ReadSlice('\n')
	if err != nil && err != io.EOF {
		s.fail(w, r, apitypes.Errorf(BadRequest, "the request must begin with one line of JSON: %v", err))
		return
	}
	head := r.WithContext(r.Context())
	head.Body = io.NopCloser(bytes.NewReader(line))
	s.postErrand(w, head, new(remoteexec.Put), body)
}

// patientBody may take any time as a whole, but not be silent for long.
type patientBody struct {
	io.Reader
	control *http.ResponseController
}

// Read outwaits a sender that another node holds up.
func (b patientBody) Read(p []byte) (int, error) {
	_ = b.control.SetReadDeadline(time.Now().Add(3 * fleetops.StallLimit)) // a reader without deadlines waits
	defer func() { _ = b.control.SetReadDeadline(time.Time{}) }()
	return b.Reader.Read(p)
}

func (s *Server) postErrand(w http.ResponseWriter, r *http.Request, e remoteexec.Errand, content io.Reader) {
	carry := s.errands.Serve
	if _, isPerson := PersonOf(r.Context()); isPerson {
		carry = s.errands.Spread
	}
	var out *stream
	tell := func(p remoteexec.Progress) error {
		if out == nil {
			out = newStream(w)
		}
		defer func() { _ = out.control.SetWriteDeadline(time.Time{}) }() // a command may be silent for hours
		return out.write(p)
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	go func() {
		select {
		case <-s.ended:
			cancel(remoteexec.Ended(remoteexec.Unknown, "the daemon of %s stopped during the request", s.self))
		case <-ctx.Done():
		}
	}()
	err := decode(r, e)
	if err == nil {
		err = carry(s.request(r.WithContext(ctx)), e, content, tell)
	}
	if err != nil {
		s.fail(w, r, err)
	}
}
