package core

import (
	"fmt"
	"testing"
	"time"
)

// Of two nodes, the one that stops last is the only voter on its own disk. If that disk is restored later,
// the node must not continue alone beside its peer.
func TestARevertedOnlyVoterStartsOver(t *testing.T) {
	for _, rebooted := range []bool{true, false} {
		for seed := range uint64(5) {
			t.Run(fmt.Sprintf("rebooted after the copy %t, seed %d", rebooted, seed), func(t *testing.T) {
				w := newWorld(t, seed)
				w.found(2)
				w.ready()
				last := w.leader()
				first := w.otherThan(last)
				w.command(Command{Rest: &SuspendVote{Name: first.self.Name, Incarnation: first.life}})
				w.runUntil(5*time.Second, "one voter", last.leadsAlone)
				w.run(time.Second)
				first.crash()
				last.crash()
				disk, boot, life := last.stored(), last.boot, last.life

				last.start(rebooted)
				first.start(rebooted)
				w.runUntil(time.Minute, "two voters", func() bool { return w.voters() == 2 })
				w.ready()
				w.write(first, "after the copy")
				w.run(5 * time.Second)

				w.power.back = time.Hour
				last.losePower(time.Hour)
				w.runUntil(time.Minute, "a takeover", first.leadsAlone)
				w.run(5 * time.Second)
				last.disk, last.boot, last.life = disk, boot, life
				last.start(true)
				w.runUntil(time.Minute, "two voters again", func() bool {
					if w.saw("old copy") == 0 && last.leadsAlone() {
						w.fail("both nodes lead alone")
					}
					return w.voters() == 2
				})
				w.settle()
			})
		}
	}
}
