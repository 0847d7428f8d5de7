package mask

import (
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// formerVersions is how many versions before the one in force count. A resource that was changed
// or removed is still monitored and stopped with the parameters of its start.
const formerVersions = 3

// Sensitive knows the values of a cluster's sensitive variables. It reads each version of the
// configuration once. The zero value is ready.
type Sensitive struct {
	mu   sync.Mutex
	read map[int64]*config.Sensitive
}

// Within lists the values that an agent with these parameters must not repeat.
func (s *Sensitive) Within(st *state.State, params map[string]string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	versions := slices.Concat(st.Versions[max(len(st.Versions)-formerVersions, 0):], []state.Version{{Version: st.Config.Version, Documents: st.Config.Documents}})
	read := make(map[int64]*config.Sensitive, len(versions))
	var values []string
	for _, v := range versions {
		if read[v.Version] = s.read[v.Version]; read[v.Version] == nil {
			docs := make([]config.Document, len(v.Documents))
			for i, d := range v.Documents {
				docs[i] = config.Document{Name: d.Name, Text: []byte(d.Text)}
			}
			read[v.Version] = config.SensitiveIn(config.NewSet(docs...))
		}
		values = append(values, read[v.Version].Within(params)...)
	}
	s.read = read
	return values
}
