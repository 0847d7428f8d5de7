package replica

import "github.com/holdfast-ha/holdfast/crm/internal/store/lane"

// CheckDisks returns an error if full disks make this node refuse new data.
func (s *Service) CheckDisks() error { return lane.CheckDisks(s.state(), s.Log.View().SelfName) }
