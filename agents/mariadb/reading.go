package mariadb

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// Position reads the last transactions of this node's server.
func (a *Agent) Position(ctx context.Context, resource string) (datagate.Reading, error) {
	s, pid := a.holds.Of(resource).latest.Load(), 0
	if s != nil && s.unlocated == "" && !hasData(s.data) {
		return datagate.Reading{Empty: true}, nil
	}
	if s != nil {
		pid, _ = a.look(*s) // an error also means that there is no server to ask
	}
	if pid == 0 {
		return datagate.Reading{}, errors.New("the server is not running")
	}
	c, err := a.local(ctx, *s)
	if err != nil {
		return datagate.Reading{}, err
	}
	defer c.close()
	raw, err := c.rawLineage(ctx)
	if err != nil {
		return datagate.Reading{}, err
	}
	l, err1 := raw.parse()
	text, err2 := json.Marshal(raw)
	return datagate.Reading{Position: l.last.String(), Lineage: string(text)}, errors.Join(err1, err2)
}

// Covers reports whether x includes every transaction of y.
func (*Agent) Covers(x, y datagate.Reading) bool {
	var rawX, rawY rawLineage
	if json.Unmarshal([]byte(x.Lineage), &rawX) != nil || json.Unmarshal([]byte(y.Lineage), &rawY) != nil {
		return false
	}
	has, err1 := rawX.parse()
	needs, err2 := rawY.parse()
	return err1 == nil && err2 == nil && needs.compare(has, "").Extra == ""
}

// IsDatabase reports whether a directory holds a database.
func (*Agent) IsDatabase(dir string) bool { return hasData(dir) }
