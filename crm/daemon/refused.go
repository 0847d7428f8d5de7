package daemon

import (
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// refused reports whether this node was removed from the cluster while it was away. It no
// longer receives the log, but members that have applied the removal refuse its certificate.
//
// So does a member that missed this node's join and has not caught up. Such members are never a
// majority, because a majority agreed to the join; if there is only one other voter, that voter
// agreed.
func refused(v core.View, by func(core.ID) bool) api.Alone {
	if v.Quorum {
		return ""
	}
	others, against := 0, 0
	for _, m := range v.Members {
		if m.Voter && m.ID != v.Self {
			others++
			if by(m.ID) {
				against++
			}
		}
	}
	switch {
	case against == 0:
		return ""
	case against == others, 2*against > v.Voters():
		return api.AloneRemoved
	}
	return api.AloneUnknown
}
