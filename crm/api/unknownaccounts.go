package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
)

// accountsLimit is how long a plan waits for the lookups of all its accounts.
const accountsLimit = 3 * time.Second

// unknownAccounts warns of new acl_user and acl_group blocks whose names this node does not know.
// A misspelt one grants nothing, and nobody learns of it before the colleague is refused.
func (s *Server) unknownAccounts(ctx context.Context, set config.Set, dec *config.Decoded) config.Diagnostics {
	if len(dec.Users) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, accountsLimit)
	defer cancel()
	inForce := s.decodeInForce().Users
	var out config.Diagnostics
	for _, u := range dec.Users {
		if slices.ContainsFunc(inForce, func(o config.ACLSubject) bool {
			return o.Name == u.Name && o.Account == u.Account && o.Group == u.Group
		}) {
			continue
		}
		kind, database, name := "user", "passwd", u.Name
		if u.Group {
			kind, database = "group", "group"
		}
		if u.Account != "" {
			name = u.Account
		}
		if accounts.Missing(ctx, database, name) {
			out = append(out, config.Diagnostic{
				Severity: config.Warning, Title: "Unknown " + kind, File: u.Pos.File, Start: config.Point{Line: u.Pos.Line},
				Text: fmt.Sprintf("%s has no %s %q, so this block grants nothing there; check the spelling", s.self, kind, name),
			})
		}
	}
	return config.Locate(set, out)
}
