package file

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// machine is a simulated node with one file. The power may fail before or after any step.
type machine struct {
	*rand.Rand
	mutant string
	faults bool

	want, have string
	record     Record
	aside      []string
	loaded     string // what the service read when "then" last ran
	byHand     map[string]bool
	broken     string
}

type powerCut struct{}

// step runs f, unless the disk is full or the power fails.
func (m *machine) step(f func()) error {
	dice := m.IntN(16)
	switch {
	case !m.faults:
		dice = -1
	case dice == 0:
		panic(powerCut{})
	case dice == 1:
		return errors.New("no space left")
	}
	if f(); dice == 2 {
		panic(powerCut{})
	}
	return nil
}

func (m *machine) Sums() (want, have string, err error) { return m.want, m.have, m.step(func() {}) }
func (m *machine) Record() Record                       { return m.record }
func (m *machine) Discard()                             {}

func (m *machine) SetAside() error {
	if m.mutant == "nothing is set aside" {
		return nil
	}
	return m.step(func() { m.aside = append(m.aside, m.have) })
}

func (m *machine) Save(r Record) error {
	if m.mutant == "then is noted after the rename" && m.have != m.want {
		return nil
	}
	return m.step(func() { m.record = r })
}

func (m *machine) Stage() (Staged, error) {
	if strings.HasPrefix(m.want, "bad") && m.mutant != "no check" {
		return nil, errors.New("the check fails")
	}
	return m, m.step(func() {})
}

func (m *machine) Commit() error {
	if m.byHand[m.have] && !slices.Contains(m.aside, m.have) {
		m.broken = "a change by hand is lost"
	}
	if m.mutant == "written in place" {
		if err := m.step(func() { m.have = "half" }); err != nil {
			return err
		}
	}
	return m.step(func() { m.have = m.want })
}

// pass is what a daemon does after each change and each start.
func (m *machine) pass(repair bool) (err error) {
	defer func() {
		if p := recover(); p != nil && p != (powerCut{}) {
			panic(p)
		}
	}()
	if err := Keep(m, repair); err != nil {
		return err
	}
	return Finish(m, func() error {
		for m.step(func() { m.loaded = m.have }) != nil { // a command that fails is not this test's subject
		}
		return nil
	})
}

// simulate returns the first invariant that a seed breaks.
func simulate(seed uint64, mutant string) string {
	m := &machine{Rand: rand.New(rand.NewPCG(seed, 0)), mutant: mutant, faults: true, want: "good", have: "packaged", byHand: map[string]bool{"packaged": true}}
	for i := range 30 {
		switch m.IntN(8) {
		case 0, 1:
			m.want = fmt.Sprint("good ", i)
		case 2:
			m.want = fmt.Sprint("bad ", i)
		case 3:
			m.have = fmt.Sprint("edited ", i)
			m.byHand[m.have] = true
		case 4:
			m.have = ""
		}
		before := m.have
		_ = m.pass(m.IntN(4) == 0) // the next pass tries again
		switch {
		case m.broken != "":
			return m.broken
		case m.have != before && m.have != m.want:
			return "the file is neither the old nor the new one"
		case strings.HasPrefix(m.have, "bad"):
			return "a file is in place that failed its check"
		case m.have != before && m.loaded != m.have && !m.record.Due:
			return "then is forgotten"
		}
	}
	m.faults, m.want = false, "good at last"
	if err := m.pass(false); err != nil || m.have != m.want || m.loaded != m.want || m.record != (Record{Placed: m.want}) {
		return fmt.Sprintf("without faults it ends with %q, %q and %+v: %v", m.have, m.loaded, m.record, err)
	}
	return ""
}

func TestAPowerCutAtAnyStepLeavesTheOldOrTheNewFile(t *testing.T) {
	for seed := range uint64(5000) {
		if broken := simulate(seed, ""); broken != "" {
			t.Fatalf("seed %d: %s", seed, broken)
		}
	}
}

func TestMutants(t *testing.T) {
	for mutant, want := range map[string]string{
		"written in place":               "the file is neither the old nor the new one",
		"no check":                       "a file is in place that failed its check",
		"then is noted after the rename": "then is forgotten",
		"nothing is set aside":           "a change by hand is lost",
	} {
		caught := false
		for seed := range uint64(100) {
			caught = caught || simulate(seed, mutant) == want
		}
		if !caught {
			t.Errorf("the mutant %q is not caught by: %s", mutant, want)
		}
	}
}

func TestAChangeByHandStaysUntilItIsRepaired(t *testing.T) {
	m := &machine{Rand: rand.New(rand.NewPCG(0, 0)), want: "good", have: "good"}
	if err := m.pass(false); err != nil || m.loaded != "" {
		t.Fatalf("a file that was right already: %v; then has read %q", err, m.loaded)
	}
	m.have = "edited"
	if err := m.pass(false); err != ErrChanged || m.have != "edited" {
		t.Fatalf("%v, %q", err, m.have)
	}
	if err := m.pass(true); err != nil || m.loaded != "good" || !slices.Equal(m.aside, []string{"edited"}) {
		t.Fatalf("%v, %+v", err, m)
	}
}
