package cli

import (
	"encoding/json"

	"github.com/hashicorp/go-hclog"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// printLog prints the commands in a stopped member's log as JSON: "log DIRECTORY". grep cannot read compressed entries.
func printLog(ts *testscript.TestScript, _ bool, args []string) {
	log, stored, err := storage.Open(args[0], hclog.NewNullLogger())
	ts.Check(err)
	defer log.Close()
	for _, e := range stored.Entries {
		for data := e.GetData(); len(data) > 0; data = data[1:] { // skips the membership's header
			if c, err := state.DecodeCommand(data); err == nil {
				ts.Check(json.NewEncoder(ts.Stdout()).Encode(c))
				break
			}
		}
	}
}
