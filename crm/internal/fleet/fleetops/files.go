package fleetops

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Deliver answers another member.
func Deliver(r *ops.Request, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	return backend.Deliver(r.Ctx, r.Backend, r.Backend.Self(), req)
}

// Files has the nodes compare their files now.
func Files(r *ops.Request) ([]apitypes.File, error) {
	st, _ := backend.Fresh(r.Ctx, r.Backend)
	out, gets := []apitypes.File{}, st.GetsFile(time.Now())
	if len(st.Deliveries.Files) == 0 {
		return out, nil
	}
	answers := r.Deliver(st, mapkeys.Sorted(st.Nodes), apitypes.DeliveryRequest{Verb: apitypes.DeliveryLook})
	for _, f := range st.Deliveries.Files {
		own := lists.Filter(answers, func(d ops.Delivered) bool { return gets(f.Spec, d.Node) })
		out = append(out, apitypes.File{Path: f.Path, Version: f.Version, Nodes: lists.Map(own, func(d ops.Delivered) apitypes.Copy { return d.CopyOf(f.Path) })})
	}
	return out, nil
}

// askAbout puts a request about a file to one node that gets it.
func askAbout(r *ops.Request, req apitypes.FileRequest, verb apitypes.DeliveryVerb) (ops.Delivered, error) {
	st := r.Backend.State()
	i := slices.IndexFunc(st.Deliveries.Files, func(f state.File) bool { return f.Path == req.Path })
	switch {
	case i < 0:
		return ops.Delivered{}, backend.Unknown(finding.Finding{}, "the configuration has no file %s: see 'crm file status'", plain.Line(req.Path, 80))
	case st.Nodes[req.Node] == nil:
		return ops.Delivered{}, backend.NoNode(r.Backend, req.Node)
	case !st.GetsFile(time.Now())(st.Deliveries.Files[i].Spec, req.Node):
		return ops.Delivered{}, apitypes.Errorf(apitypes.NotApplicable, "%s is not a target of the file %s", req.Node, req.Path)
	}
	d := r.Deliver(st, []string{req.Node}, apitypes.DeliveryRequest{Verb: verb, Name: req.Path})[0]
	if d.Err != nil {
		return d, apitypes.Errorf(apitypes.AsError(d.Err).Kind, "%s: %v", req.Node, d.Err)
	}
	return d, nil
}

// CompareFile shows how a node's file differs from the wanted one.
func CompareFile(r *ops.Request, req apitypes.FileRequest) (*apitypes.FileDifference, error) {
	d, err := askAbout(r, req, apitypes.DeliveryCompare)
	if err != nil {
		return nil, err
	}
	return &apitypes.FileDifference{Node: req.Node, Content: d.Value, Lines: strings.FieldsFunc(d.Difference, func(r rune) bool { return r == '\n' })}, nil
}

// RepairFile has a node undo a change by hand, or run a failed "then" again.
func RepairFile(r *ops.Request, req apitypes.FileRequest) (apitypes.Copy, error) {
	d, err := askAbout(r, req, apitypes.DeliveryLook)
	if err == nil {
		r.Trail.Record(r.Ctx, r.By, "requested the repair of "+req.Path+" on "+req.Node)
	}
	if err == nil && d.CopyOf(req.Path).State != apitypes.CopyOK {
		err = awaitRepair(r, req.Path)
		if st := r.Backend.State(); st.Nodes[req.Node] != nil {
			d = r.Deliver(st, []string{req.Node}, apitypes.DeliveryRequest{Verb: apitypes.DeliveryLook})[0]
		}
	}
	return d.CopyOf(req.Path), err
}
