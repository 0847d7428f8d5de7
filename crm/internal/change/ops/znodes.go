package ops

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// treeFor returns the store for a request about a path.
func (r *Request) treeFor(path string) (*replica.Service, error) {
	s := backend.StoreOf(r.backend)
	switch {
	case s == nil:
		return nil, errNoStore
	case !znode.ValidPath(path):
		return nil, apitypes.Errorf(apitypes.BadRequest, "%.60q is not a znode path such as / or /app/config", path)
	}
	return s, nil
}

func noZnode(path string) error {
	return apitypes.Errorf(apitypes.NoSuch, "there is no znode %.80q", path)
}

// Znode describes one, whatever its ACL. below is "", "children" or "all". Without local it has all acknowledged writes.
func (r *Request) Znode(path, below string, local bool) (*apitypes.Znode, error) {
	s, err := r.treeFor(path)
	if err != nil {
		return nil, err
	}
	store, err := s.Store(), s.Err()
	if !local {
		store, err = s.Latest(r.Ctx)
	}
	if err != nil {
		return nil, apitypes.StoreError(err)
	}
	n := store.Tree.Get(path)
	if n == nil {
		return nil, noZnode(path)
	}
	out, listed := &apitypes.Znode{Path: path, Data: n.Data, ACL: znode.Mask(n.ACL), Stat: n.Stat(), Container: n.Container}, store.Tree.Children(n, "")
	switch below {
	case "":
		return out, nil
	case "all":
		listed = store.Tree.Below(n)
	case "children":
	default:
		return nil, apitypes.Errorf(apitypes.BadRequest, "the parameter 'below' must be children or all, not %.20q", below)
	}
	for lower := range listed {
		out.Below = append(out.Below, lower.Path)
	}
	slices.Sort(out.Below)
	return out, nil
}

// DeleteZnode deletes one, or a subtree in one step.
func (r *Request) DeleteZnode(d apitypes.ZnodeDeletion) (*apitypes.ZnodesDeleted, error) {
	s, err := r.treeFor(d.Path)
	if err != nil {
		return nil, err
	}
	result := s.Do(r.Ctx, kv.Op{Tree: znode.Ops{{Kind: znode.Remove, Path: d.Path, Recursive: d.Recursive}}})
	if result.Err != nil {
		return nil, apitypes.StoreError(result.Err)
	}
	switch reply := result.Step.Reply; reply.Err {
	case zkwire.OK:
		r.log.Info("znodes were deleted", "by", r.By, "path", d.Path, "znodes", reply.Number)
		return &apitypes.ZnodesDeleted{Zxid: reply.Zxid, Deleted: int(reply.Number)}, nil
	case zkwire.NoNode:
		return nil, noZnode(d.Path)
	case zkwire.NotEmpty:
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%.80q has children: delete them first, or use --recursive", d.Path)
	}
	return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is a built-in znode, and cannot be deleted", d.Path)
}
