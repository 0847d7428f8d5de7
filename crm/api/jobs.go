package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobops"
)

// Jobs lists the jobs.
func (c *Client) Jobs(ctx context.Context) ([]apitypes.Job, error) {
	return list[apitypes.Job](ctx, c, http.MethodGet, "jobs", nil)
}

func jobPath(name, format string, args ...any) string {
	return "jobs/" + url.PathEscape(name) + fmt.Sprintf(format, args...)
}

// Job has up to limit runs of a job.
func (c *Client) Job(ctx context.Context, name string, limit int) (*apitypes.JobDetails, error) {
	return call[apitypes.JobDetails](ctx, c, http.MethodGet, jobPath(name, "?limit=%d", limit), nil)
}

// Run is one run of a job.
func (c *Client) Run(ctx context.Context, job string, id uint64) (*apitypes.Run, error) {
	return call[apitypes.Run](ctx, c, http.MethodGet, jobPath(job, "/runs/%d", id), nil)
}

// AskRun makes a run of a job.
func (c *Client) AskRun(ctx context.Context, job string, req apitypes.RunRequest) (*apitypes.Run, error) {
	return call[apitypes.Run](ctx, c, http.MethodPost, jobPath(job, "/runs"), req)
}

// ChangeJob is "stop", "pause" or "resume".
func (c *Client) ChangeJob(ctx context.Context, job, verb string, req apitypes.JobRequest) (*Change, error) {
	return call[Change](ctx, c, http.MethodPost, jobPath(job, "/%s", url.PathEscape(verb)), req)
}

// RunOutput is the next part of what an attempt has printed.
func (c *Client) RunOutput(ctx context.Context, job string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	return call[apitypes.RunOutput](ctx, c, http.MethodGet, jobPath(job, "/output/%d?offset=%d", token, offset), nil)
}

// Clock is the time on the node.
func (c *Client) Clock(ctx context.Context) (*apitypes.Clock, error) {
	return call[apitypes.Clock](ctx, c, http.MethodGet, "clock", nil)
}

// number reads a number of the path or the query, or else the default.
func number(r *http.Request, name, otherwise string) (uint64, error) {
	text := cmp.Or(r.PathValue(name), r.URL.Query().Get(name), otherwise)
	n, err := strconv.ParseUint(text, 10, 62)
	if err != nil {
		return 0, apitypes.Errorf(BadRequest, "%s must be a number, not %.40q", name, text)
	}
	return n, nil
}

func (s *Server) getJob(r *http.Request) (any, error) {
	limit, err := number(r, "limit", "20")
	if err != nil {
		return nil, err
	}
	return jobops.Job(s.request(r), r.PathValue("job"), int(limit))
}

func (s *Server) getRun(r *http.Request) (any, error) {
	id, err := number(r, "run", "")
	if err != nil {
		return nil, err
	}
	return jobops.Run(s.request(r), r.PathValue("job"), id)
}

func (s *Server) getRunOutput(r *http.Request) (any, error) {
	token, err1 := number(r, "token", "")
	offset, err2 := number(r, "offset", "0")
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	return jobops.RunOutput(s.request(r), r.PathValue("job"), token, int64(offset))
}

func (s *Server) postRun(r *http.Request, body apitypes.RunRequest) (any, error) {
	body.Key = cmp.Or(body.Key, r.Header.Get(keyHeader))
	return jobops.AskRun(s.request(r), r.PathValue("job"), body)
}

func (s *Server) postJob(r *http.Request, body apitypes.JobRequest) (any, error) {
	return jobops.ChangeJob(s.request(r), r.PathValue("job"), r.PathValue("verb"), body)
}

func getClock(*http.Request) (any, error) { return apitypes.Clock{Now: time.Now().UTC()}, nil }

func jobNeed(r *http.Request) need { return need{role: RoleOperate, resource: r.PathValue("job")} }

// runNeed keeps who may operate everything from choosing the arguments of every command.
func runNeed(r *http.Request) need {
	if body, _ := peek[apitypes.RunRequest](r); len(body.Arguments) > 0 {
		return need{role: RoleConfigure, named: r.PathValue("job"), because: "passing arguments to a job changes what its command does"}
	}
	return jobNeed(r)
}
