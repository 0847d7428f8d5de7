package grant

import (
	"github.com/holdfast-ha/holdfast/crm/internal/access/ports"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// Holder describes a caller to the ports of the store. The API and the dashboard compare the same rights with the needs of each route.
func Holder(p apitypes.Person, r apitypes.Rights, certificate string) ports.Holder {
	return ports.Holder{Name: p.Name, Certificate: certificate, Administrator: r.Has(apitypes.RoleAll), HasRole: len(p.Roles) > 0, Site: r.Site}
}

// Sites reports whether a caller may take part in the exchange between two sites.
func Sites(r apitypes.Rights) bool { return r.Site || r.Has(apitypes.RoleOperate) }
