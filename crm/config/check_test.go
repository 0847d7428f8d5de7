package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestACheckIntervalThatLooksLikeMilliseconds(t *testing.T) {
	for interval, warned := range map[string]bool{`2000`: true, `"2000"`: true, `"2000s"`: false, `"2000ms"`: false, `60`: false} {
		dec, found := decodeText("resource \"process\" \"web\" {\ncommand = \"/bin/web\"\ncheck \"http\" { interval = "+interval+" }\n}", Options{})
		if found.HasErrors() || len(dec.Policy.Resources[0].Operations.List) != 1 || strings.Contains(fmt.Sprint(found), "means 33m20s") != warned {
			t.Errorf("%s: %v", interval, found)
		}
	}
}
