package filesystem

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestADiskUnderRepairIsReported(t *testing.T) {
	for redirect, writes := range map[string]bool{"3<>": true, "3<": false} {
		a, device := New(DefaultConfig()), disk(t)
		req := tmpfs(t, "device", device, "fstype", "ext4")
		process(t, "exec "+redirect+device+"; printf e2fsck >/proc/$$/comm; echo; sleep 3600; :")
		for _, action := range []agents.Action{agents.Monitor, agents.ValidateAll, agents.Start} {
			r := run(a, req, action)
			if strings.HasPrefix(r.Aside, "e2fsck (process ") != writes || action != agents.Monitor && (r.Code == agents.OK) == writes {
				t.Errorf("%s, %s: %s; %q", redirect, action, r, r.Aside)
			}
		}
	}
}
