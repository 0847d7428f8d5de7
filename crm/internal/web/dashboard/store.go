package dashboard

import (
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// How much of a store one page shows.
const (
	storeRows  = 100
	valueBytes = 200
)

type storeView struct {
	*api.Store
	Locks   []apitypes.Lock
	Leases  []sessionRow
	MayRead bool
	Prefix  string
	Rows    []keyRow
	Further string // the link to the next keys
}

type sessionRow struct {
	*kv.Session
	Name  string
	Begun time.Time
	Keys  int
}

type keyRow struct {
	excerpt
	Name, Session   string
	Bytes, Revision int64
}

// excerpt is the beginning of a value.
type excerpt struct {
	Value string
	Cut   bool
}

func excerptOf(value []byte) excerpt {
	end := min(len(value), valueBytes)
	for end < len(value) && end > valueBytes-utf8.UTFMax && !utf8.RuneStart(value[end]) {
		end--
	}
	return excerpt{plain.Exact(value[:end], " "), end < len(value)}
}

// storePage shows this node's copy. Names of keys may be secrets as much as values, so both need the role all, as in etcd's API.
func (d *Dashboard) storePage(r *http.Request, _ *frame) (*page, error) {
	locks, err := d.client.Locks(r.Context())
	if err != nil {
		return nil, err
	}
	figures, err := d.client.Store(r.Context())
	if err != nil {
		return nil, err
	}
	s := d.store.Store()
	v := &storeView{Store: figures, Locks: locks[:min(len(locks), storeRows)], MayRead: d.rights(r).Has(api.RoleAll), Prefix: r.Form.Get("prefix")}
	for session := range s.Sessions() {
		if len(v.Leases) == storeRows {
			break
		}
		v.Leases = append(v.Leases, sessionRow{session, strconv.FormatInt(session.ID, 16), time.UnixMilli(session.Since), len(s.Attached(session.ID))})
	}
	if v.MayRead {
		v.listKeys(s, r.Form.Get("from"))
	}
	return &page{Title: "Store", Section: "store", Template: "store", Data: v, Live: true}, nil
}

func (v *storeView) listKeys(s *kv.Store, from string) {
	span := kv.Prefix(v.Prefix)
	span.Key = []byte(max(string(span.Key), from))
	for k := range s.Keys(span) {
		if len(v.Rows) == storeRows {
			v.Further = link("store", "prefix", v.Prefix, "from", string(k.Key))
			return
		}
		row := keyRow{Name: plain.Word(k.Key), excerpt: excerptOf(k.Value), Bytes: int64(len(k.Value)), Revision: k.ModRevision}
		if k.Lease != 0 {
			row.Session = strconv.FormatInt(k.Lease, 16)
		}
		v.Rows = append(v.Rows, row)
	}
}
