package limits

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestExcess(t *testing.T) {
	large := Of(&policy.Config{Resources: []policy.Resource{{Children: make([]policy.Resource, maxResources+4)}}}, maxDocuments+5)
	for _, c := range []struct {
		size, inForce Size
		refused       string
	}{
		{Size{maxDocuments, MaxRequest, 256, maxResources}, Size{}, ""},
		{Size{Documents: maxDocuments + 1}, Size{}, "1001 documents; at most 1000"},
		{Size{Bytes: MaxRequest + 1}, Size{}, "bytes"},
		{Size{Nodes: 257}, Size{}, "257 nodes; at most 256"},
		{Size{Resources: maxResources + 1}, Size{}, "10001 resources; at most 10000"},
		{Size{Documents: maxDocuments + 5, Resources: maxResources + 5}, large, ""},
		{Size{Documents: maxDocuments + 6}, large, "documents"},
		{Size{Resources: maxResources + 6}, large, "resources"},
	} {
		found := c.size.Excess(c.inForce)
		if (len(found) > 0) != (c.refused != "") || len(found) > 0 && !strings.Contains(found[0].Text, c.refused) {
			t.Errorf("%+v: %v, want %q", c.size, found, c.refused)
		}
	}
}
