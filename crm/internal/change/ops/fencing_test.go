package ops

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/fencing"
)

type movedMachine struct{ backend.Extended }

func (movedMachine) Cluster() apitypes.Cluster {
	return apitypes.Cluster{Self: "n1", MissingAddresses: []string{"10.0.0.1"}, Members: []apitypes.Member{{Name: "n1", Addresses: []string{"10.0.0.1:7"}}}}
}

func TestSilenceProvesNothingToAMachineWithoutItsAddress(t *testing.T) {
	s := &Service{Backend: movedMachine{}}
	if err := s.silent(t.Context(), "n2", fencing.ManualConfirm{Forced: 1}); err == nil || !strings.Contains(err.Error(), "n2 may be on") {
		t.Errorf("got %v", err)
	}
	if err := s.silent(t.Context(), "n2", fencing.ManualConfirm{Forced: 2}); err != nil {
		t.Errorf("after insisting twice: %v", err)
	}
}
