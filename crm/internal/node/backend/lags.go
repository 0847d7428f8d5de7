package backend

import "github.com/holdfast-ha/holdfast/crm/internal/apitypes"

// LagsOf returns what a backend has lately heard of a database's replicas from the primary on a node. It never waits.
func LagsOf(b Backend, resource, primary string) apitypes.Lags {
	if replication := ServicesOf(b).Replication; replication != nil {
		return replication.Lags(resource, primary)
	}
	return nil
}
