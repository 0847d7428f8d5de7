package backend

import "github.com/holdfast-ha/holdfast/crm/internal/apitypes"

// LagsOf returns what a backend has lately heard of a database's replicas from the primary on a node. It never waits.
func LagsOf(b Backend, resource, primary string) apitypes.Lags {
	if with, ok := b.(interface {
		Lags(resource, primary string) apitypes.Lags
	}); ok {
		return with.Lags(resource, primary)
	}
	return nil
}
