package state

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestRemoteNodesNeedFormat10(t *testing.T) {
	config := SetConfig{Policy: &policy.Config{Nodes: []policy.Node{{ID: "far", Name: "far", Kind: policy.KindRemote}}}}
	for _, c := range []Command{{SetConfig: &config}, {RestoreBackup: &RestoreBackup{Config: config}}} {
		if _, err := c.EncodeFor(9); err == nil || c.TooNew(10) != nil {
			t.Errorf("it needs format %d", c.Format())
		}
	}
}
