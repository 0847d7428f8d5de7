package api

import (
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// What a cluster may be asked to bear: docs/limits.md has the figures behind it.
const (
	maxDocuments = 1000
	maxResources = 10000 // groups, clones and what is in them included
	maxChanges   = 1000  // on their way through one node at the same time
)

// tooLarge refuses a configuration that no cluster was ever measured with. One that is in force
// may be larger: then it may be changed as long as it does not grow.
func tooLarge(documents, resources int, now *state.Config) error {
	if documents > max(maxDocuments, len(now.Documents)) {
		return apitypes.Errorf(apitypes.Invalid, "the configuration has %d documents; at most %d are taken: put some together", documents, maxDocuments)
	}
	if resources > maxResources && resources > countResources(now.Policy.Resources) {
		return apitypes.Errorf(apitypes.Invalid, "the configuration has %d resources; at most %d are taken: divide them among several clusters", resources, maxResources)
	}
	return nil
}

func countResources(list []policy.Resource) int {
	n := len(list)
	for i := range list {
		n += countResources(list[i].Children)
	}
	return n
}
