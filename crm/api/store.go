package api

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// dumpLimit is how long a client may take for all keys. The store of that revision stays in memory meanwhile.
const dumpLimit = time.Hour

// getStoreKeys streams a dump. One that breaks off lacks its last line.
func (s *Server) getStoreKeys(w http.ResponseWriter, r *http.Request) {
	keys, err := s.request(r).DumpStore()
	if err != nil {
		s.fail(w, r, err)
		return
	}
	_ = newStream(w).control.SetWriteDeadline(time.Now().Add(dumpLimit)) // a writer without deadlines waits
	_ = keys.Write(w)                                                    // the client may be gone
}

// Store has the figures of the applications' store.
func (c *Client) Store(ctx context.Context) (*Store, error) {
	return call[Store](ctx, c, http.MethodGet, "store", nil)
}

// DumpStore returns all keys of one revision, as lines of JSON.
func (c *Client) DumpStore(ctx context.Context) (io.ReadCloser, error) {
	return bodyOf(c.do(ctx, http.MethodGet, "store/keys", nil))
}

// LoadStore sends one piece of an import or a restore.
func (c *Client) LoadStore(ctx context.Context, piece kv.Load) (*kv.Loaded, error) {
	return call[kv.Loaded](ctx, c, http.MethodPost, "store/keys", piece)
}

func (s *Server) getZnode(r *http.Request) (any, error) {
	return s.request(r).Znode(r.URL.Query().Get("path"), r.URL.Query().Get("below"), flag(r, "local"))
}

// Znode describes one of ZooKeeper's tree. below is "", "children" or "all"; local takes this node's copy.
func (c *Client) Znode(ctx context.Context, path, below string, local bool) (*apitypes.Znode, error) {
	q := url.Values{"path": {path}, "below": {below}}
	if local {
		q.Set("local", "1")
	}
	return call[apitypes.Znode](ctx, c, http.MethodGet, "store/znodes?"+q.Encode(), nil)
}

// DeleteZnode deletes one, whatever its ACL.
func (c *Client) DeleteZnode(ctx context.Context, d apitypes.ZnodeDeletion) (*apitypes.ZnodesDeleted, error) {
	return call[apitypes.ZnodesDeleted](ctx, c, http.MethodPost, "store/znodes/delete", d)
}

// SetZnodeACL replaces the ACL of a znode.
func (c *Client) SetZnodeACL(ctx context.Context, req apitypes.ZnodeACL) (*apitypes.ZnodesChanged, error) {
	return call[apitypes.ZnodesChanged](ctx, c, http.MethodPost, "store/znodes/acl", req)
}

// etcdPath is where the daemon serves the JSON form of etcd's API.
const etcdPath = "/v3/"

// Etcd posts a request in the JSON form of etcd's API to a method such as "kv/range", and returns the answer.
func (c *Client) Etcd(ctx context.Context, method string, request json.RawMessage) (io.ReadCloser, error) {
	return bodyOf(c.do(ctx, http.MethodPost, etcdPath+method, request))
}

func bodyOf(resp *http.Response, err error) (io.ReadCloser, error) {
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

func readsKeys(path string) bool { return path == etcdPath+"kv/range" || path == etcdPath+"watch" }

// foreignError is for an answer that is no [Error].
func foreignError(path string, resp *http.Response, text []byte) *Error {
	var etcd struct {
		Code    codes.Code
		Message string
	}
	if strings.HasPrefix(path, etcdPath) {
		if json.Unmarshal(text, &etcd) == nil && etcd.Code != codes.OK {
			return apitypes.StoreError(status.Error(etcd.Code, etcd.Message))
		}
		if resp.StatusCode == http.StatusNotFound {
			return apitypes.Errorf(NotApplicable, "this node runs an older version that does not support the coordination store")
		}
	}
	return apitypes.Errorf(Internal, "the daemon answered %s: %s", resp.Status, strings.TrimSpace(string(text)))
}
