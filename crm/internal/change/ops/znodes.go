package ops

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// treeFor returns the store for a request about a path.
func (r *Request) treeFor(path string) (*replica.Service, error) {
	s := backend.StoreOf(r.Backend)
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
	reply, err := r.changeTree(znode.Op{Kind: znode.Remove, Path: d.Path, Recursive: d.Recursive}, "deleted")
	if err != nil {
		return nil, err
	}
	return &apitypes.ZnodesDeleted{Zxid: reply.Zxid, Deleted: int(reply.Number)}, nil
}

// maxACLEntries keeps an ACL that is set on a large subtree from filling the store.
const maxACLEntries = 100

// SetZnodeACL replaces the ACL of a znode, or of a subtree in one step.
func (r *Request) SetZnodeACL(req apitypes.ZnodeACL) (*apitypes.ZnodesChanged, error) {
	if len(req.ACL) == 0 || len(req.ACL) > maxACLEntries {
		return nil, apitypes.Errorf(apitypes.BadRequest, "an ACL must have 1 to %d entries", maxACLEntries)
	}
	var acl []zkwire.ACL
	for i, text := range req.ACL {
		entry, valid := znode.ParseACL(text)
		if !valid { // the text may contain a password
			return nil, apitypes.Errorf(apitypes.BadRequest, "entry %d of the ACL is not SCHEME:ID:PERMISSIONS, such as world:anyone:r, sasl:kafka:cdrwa or digest:USER:HASH:cdrwa", i+1)
		}
		acl = append(acl, entry)
	}
	if s := backend.StoreOf(r.Backend); s != nil && s.Log.View().Format < settings.AccessFormat {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "an ACL cannot be set while a member runs release 0.4 or older: upgrade all nodes first")
	}
	reply, err := r.changeTree(znode.Op{Kind: znode.Protect, Path: req.Path, Recursive: req.Recursive, ACL: acl}, fmt.Sprintf("set the ACL %q on", znode.Mask(acl)))
	if err != nil {
		return nil, err
	}
	return &apitypes.ZnodesChanged{Zxid: reply.Zxid, Changed: int(reply.Number)}, nil
}

// changeTree records and applies an operator's change of znodes.
func (r *Request) changeTree(op znode.Op, verb string) (reply zkwire.Reply, err error) {
	if _, err := r.Znode(op.Path, "", false); err != nil {
		return reply, err
	}
	what := fmt.Sprintf("%s the znode %.200q", verb, op.Path)
	if op.Recursive {
		what += " and its descendants"
	}
	err = r.Trail.Before(r.Ctx, r.By, what, func() error {
		result := backend.StoreOf(r.Backend).Do(r.Ctx, kv.Op{Tree: znode.Ops{op}})
		if result.Err != nil {
			return apitypes.StoreError(result.Err)
		}
		switch reply = result.Step.Reply; reply.Err {
		case zkwire.OK:
			return nil
		case zkwire.NoNode:
			return noZnode(op.Path)
		case zkwire.NotEmpty:
			return apitypes.Errorf(apitypes.NotApplicable, "%.80q has children: delete them first, or use --recursive", op.Path)
		case zkwire.SystemError:
			return apitypes.Errorf(apitypes.NotApplicable, "the store is too full for the longer ACL: raise its quota")
		}
		return apitypes.Errorf(apitypes.NotApplicable, "%s is a built-in znode, and cannot be deleted or changed", op.Path)
	})
	return reply, err
}
