// Package ports decides what the holder of a credential may do at the ports of the store. The servers make no
// decisions of their own about the cluster's roles.
package ports

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// Holder is an authenticated caller.
type Holder struct {
	Name        string
	Certificate string // the name in the client certificate, if there is one

	Administrator bool // has the role all
	HasRole       bool // the credential was issued with roles, even if they grant nothing now
	Site          bool // the credential is for the exchange between sites
}

// Keys returns the name whose spaces the holder may use over etcd's protocol, or "" for all keys.
// Keys can contain secrets, so a role below all gives no access by itself.
func (h Holder) Keys() (tenant string, err error) {
	switch {
	case h.Administrator:
		return "", nil
	case h.Certificate != "" && !h.Site:
		return h.Certificate, nil
	}
	return "", fmt.Errorf("access to the store requires the role 'all', which %s does not have", h.Name)
}

// Znodes returns an error unless the holder of a certificate may use ZooKeeper's TLS port.
func (h Holder) Znodes(in *settings.Coordination) error {
	switch listed := in.ZooKeeperTLS().Clients; {
	case h.Administrator:
	case h.Site:
		return fmt.Errorf("the certificate of %.64q is only for the exchange between sites", h.Certificate)
	case slices.Contains(listed, h.Certificate):
	case len(listed) > 0 || h.HasRole:
		return fmt.Errorf("%.64q is not among the clients of the zookeeper block", h.Certificate)
	}
	return nil
}
