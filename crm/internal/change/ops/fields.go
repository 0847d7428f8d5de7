package ops

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// The verbs on a resource share one type of body, and so do those on a node. A field that a verb
// ignored would widen the request: "stop" with a node would stop all instances of a clone.
var (
	resourceFields = verbFields{
		"start": nil, "stop": nil, "restart": nil, "promote": nil, "demote": nil, "manage": nil, "unmanage": nil,
		"maintenance": {"off"},
		"move":        {"node"},
		"ban":         {"node", "for"},
		"prefer":      {"node", "for", "score"},
		"clear":       {"node"},
		"cleanup":     {"node", "operation", "forget"},
	}
	nodeFields = verbFields{
		"maintenance": nil, "ready": nil, "online": nil,
		"standby":     {"until-reboot"},
		"fence":       {"reason", "off", "accept-halt"},
		"confirm-off": {"typed", "forced", "accept-loss"},
	}
)

// verbFields are the fields of the body that each verb reads. All take "force", since any rule may judge them.
type verbFields map[string][]string

// check refuses a field that the verb would ignore. An empty one asks for nothing and passes, as
// generated clients send those. An unknown verb is left to the handler.
func (f verbFields) check(verb string, req any) error {
	taken, known := f[verb]
	if !known {
		return nil
	}
	text, err := json.Marshal(req) // leaves out what is empty
	if err != nil {
		return err
	}
	var given map[string]json.RawMessage
	if err := json.Unmarshal(text, &given); err != nil {
		return err
	}
	for _, field := range mapkeys.Sorted(given) {
		if field != "force" && !slices.Contains(taken, field) {
			return apitypes.Errorf(apitypes.BadRequest, "%s takes no %q, so nothing was done: that field is for %s", verb, field, strings.Join(f.verbsWith(field), ", "))
		}
	}
	return nil
}

func (f verbFields) verbsWith(field string) []string {
	return slices.DeleteFunc(mapkeys.Sorted(f), func(verb string) bool { return !slices.Contains(f[verb], field) })
}
