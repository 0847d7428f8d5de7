package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
)

// Exec runs a command on nodes. tell, which may be nil, gets each line of the answer. After an error nothing was done,
// unless its kind is Unknown. Otherwise each node has an outcome, also if ctx ends or the connection breaks.
func (c *Client) Exec(ctx context.Context, run remoteexec.Run, tell func(remoteexec.Progress)) (remoteexec.Outcomes, error) {
	return c.errand(ctx, &run, nil, tell)
}

// FetchFile is [Client.Exec] for reading a file of the nodes.
func (c *Client) FetchFile(ctx context.Context, get remoteexec.Get, tell func(remoteexec.Progress)) (remoteexec.Outcomes, error) {
	return c.errand(ctx, &get, nil, tell)
}

// CopyFile is [Client.Exec] for bringing a local file to the nodes. It fills in Size, Sum and NewMode.
// Without a timeout, each MiB adds a second to the usual one.
func (c *Client) CopyFile(ctx context.Context, local string, put remoteexec.Put, tell func(remoteexec.Progress)) (remoteexec.Outcomes, error) {
	info, err := os.Stat(local)
	switch {
	case err != nil:
		return nil, apitypes.Errorf(BadRequest, "%v", err)
	case !info.Mode().IsRegular():
		return nil, apitypes.Errorf(BadRequest, "%s is not a regular file", local)
	}
	if put.Size = info.Size(); put.TimeoutMS == 0 {
		put.TimeoutMS = (remoteexec.DefaultTimeout + time.Duration(put.Size>>20)*time.Second).Milliseconds()
	}
	if perm := info.Mode().Perm(); perm != 0 {
		put.NewMode = fmt.Sprintf("%04o", perm)
	}
	if err := put.Check(); err != nil {
		return nil, apitypes.Errorf(BadRequest, "%v", err)
	}
	f, err := os.Open(local)
	if err == nil {
		defer f.Close()
		err = put.Measure(f)
	}
	if err != nil {
		return nil, apitypes.Errorf(BadRequest, "%v", err)
	}
	return c.errand(ctx, &put, io.NewSectionReader(f, 0, put.Size), tell)
}

func (c *Client) errand(ctx context.Context, e remoteexec.Errand, content io.Reader, tell func(remoteexec.Progress)) (all remoteexec.Outcomes, _ error) {
	err := c.sendErrand(ctx, e, content, func(p remoteexec.Progress) {
		for _, node := range p.Nodes {
			all = append(all, remoteexec.Outcome{Node: node})
		}
		if i := slices.IndexFunc(all, func(o remoteexec.Outcome) bool { return o.Node == p.Node }); i >= 0 && p.Outcome != nil {
			all[i] = *p.Outcome
		}
		if tell != nil {
			tell(p)
		}
	})
	missing := remoteexec.Ended(remoteexec.Unknown, "the connection to the daemon broke")
	if ctx.Err() != nil {
		missing = remoteexec.BrokenOff(ctx)
	}
	if refusal, is := errors.AsType[*Error](err); is {
		return nil, refusal
	} else if len(all) == 0 {
		return nil, apitypes.Errorf(Unknown, "%v", missing)
	}
	for i, o := range all {
		if o.Result == "" {
			missing.Node = o.Node
			all[i] = missing
		}
	}
	return all, nil
}

// sendErrand tells the lines of the answer until that ends or breaks.
func (c *Client) sendErrand(ctx context.Context, e remoteexec.Errand, content io.Reader, tell func(remoteexec.Progress)) error {
	line, _ := json.Marshal(e) // strings and numbers alone
	path, body := "exec", io.Reader(bytes.NewReader(append(line, '\n')))
	switch e.(type) {
	case *remoteexec.Get:
		path = "exec/get"
	case *remoteexec.Put:
		path, body = "exec/put", io.MultiReader(body, content)
	}
	resp, err := c.send(ctx, http.MethodPost, path, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	for d := json.NewDecoder(resp.Body); ; {
		var p remoteexec.Progress
		if d.Decode(&p) != nil {
			return nil
		}
		tell(p)
	}
}

// askMember implements ops.AskMember.
func askMember(ctx context.Context, conn net.Conn, e remoteexec.Errand, content io.Reader, tell func(remoteexec.Progress)) error {
	c := NewNodeClient("", func(context.Context) (net.Conn, error) { return conn, nil })
	defer c.Close()
	return c.sendErrand(ctx, e, content, tell)
}
