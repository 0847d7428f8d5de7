package api

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestARestoreSaysHowADatabaseGetsItsPrimary(t *testing.T) {
	c := &policy.Config{Resources: []policy.Resource{{ID: "db", Class: "holdfast", Type: "postgres"}}}
	if rebuilt, same := unknownPrimaries([]string{"postgres-db"}, c), unknownPrimaries(nil, c); !strings.Contains(rebuilt[0], "first =") || len(same) != 0 {
		t.Errorf("in a new cluster: %q; in the same one: %q", rebuilt, same)
	}
}
