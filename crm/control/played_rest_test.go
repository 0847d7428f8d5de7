package control_test

import (
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/policy"
)

// doings are what people and machines do to a cluster. RES is a primitive, TOP a whole
// top-level resource, NODE a node.
var doings = []string{
	"crash RES", "crash RES on NODE", "disable TOP", "enable TOP", "enable TOP", "move TOP NODE", "ban TOP NODE", "clear TOP",
	"cleanup RES", "refresh RES", "set RES color NODE", "set RES port NODE", "fail RES start 1 on NODE", "fail RES stop slow 3", "fail RES start slow 3",
	"fail RES demote 1 on NODE", "ok RES start", "ok RES stop", "standby NODE", "online NODE", "online NODE", "kill NODE", "boot NODE", "boot NODE",
	"meta TOP is-managed false", "meta TOP is-managed true", "maintain TOP", "manage TOP",
}

// TestComesToRest does things at random, each in the middle of what the last one has begun. No
// plan may be made anew for ever.
func TestComesToRest(t *testing.T) {
	stories, err := filepath.Glob("testdata/played/*.txtar")
	if err != nil || len(stories) == 0 {
		t.Fatal("no stories", err)
	}
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 3))
		s := newStage(t, seed)
		s.step(unpack(t, stories[rng.IntN(len(stories))]), []string{"load"})
		s.rest(0)
		for range 4 {
			since := s.now
			for range 1 + rng.IntN(2) {
				s.step("", strings.Fields(s.any(rng, doings[rng.IntN(len(doings))])))
				s.run(s.millis(10, 900))
			}
			if s.rest(0); s.now.Sub(since) > time.Minute {
				t.Fatalf("seed %d: it never comes to rest\n%s", seed, strings.Join(s.trace, "\n"))
			}
		}
	}
}

// any fills in names. The last two hosts are not killed: they are the majority.
func (s *stage) any(rng *rand.Rand, doing string) string {
	var primitives, tops []string
	for _, top := range s.config.Resources {
		if top.Class == "stonith" {
			continue
		}
		tops = append(tops, top.ID)
		for list := []policy.Resource{top}; len(list) > 0; list = list[1:] {
			if list[0].Kind == policy.Primitive {
				primitives = append(primitives, list[0].ID)
			}
			list = append(list, list[0].Children...)
		}
	}
	node := s.names[rng.IntN(len(s.names))]
	for _, h := range s.hosts {
		if !h.up && strings.HasPrefix(doing, "kill") {
			doing, node = "boot NODE", h.name
		}
	}
	return strings.NewReplacer("RES", primitives[rng.IntN(len(primitives))], "TOP", tops[rng.IntN(len(tops))], "NODE", node).Replace(doing)
}
