package main

import (
	"encoding/xml"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// TestOutage: the outage is the longest time between two confirmed rows, from the last one
// before the event on.
func TestOutage(t *testing.T) {
	event := time.Now().Add(-time.Minute)
	w := &writer{}
	for i, ms := range []int{-3000, -10, -5, 400, 405, 3405, 3410} {
		w.rows = append(w.rows, row{id: i, at: event.Add(time.Duration(ms) * time.Millisecond), host: "n1"})
	}
	if got := w.outage(event); got != 3*time.Second {
		t.Errorf("the outage is %v, not 3 s", got)
	}
	w.rows = w.rows[:5]
	if got := w.outage(event); got != 405*time.Millisecond {
		t.Errorf("the outage is %v, not 405 ms: the row before the event counts", got)
	}
}

// TestServing: a service is there when one host has confirmed rows for a while without a pause.
func TestServing(t *testing.T) {
	write := func(hosts ...string) *writer { // a host for each 100 ms, the last one now
		w := &writer{}
		for i, host := range hosts {
			if host != "" {
				w.rows = append(w.rows, row{at: time.Now().Add(time.Duration(i+1-len(hosts)) * 100 * time.Millisecond), host: host})
			}
		}
		return w
	}
	long := int(steady/(100*time.Millisecond)) + 2
	all := strings.Split(strings.Repeat("n1 ", long-1)+"n1", " ")
	if host, err := write(all...).serving(); host != "n1" || err != nil {
		t.Errorf("%q, %v: n1 has confirmed rows all the time", host, err)
	}
	for what, change := range map[string]func([]string){
		"a pause":       func(h []string) { h[5], h[6], h[7] = "", "", "" },
		"another host":  func(h []string) { h[5] = "n2" },
		"nothing since": func(h []string) { h[long-1], h[long-2], h[long-3] = "", "", "" },
	} {
		changed := append([]string(nil), all...)
		change(changed)
		if host, err := write(changed...).serving(); err == nil {
			t.Errorf("%s: %s counts as there", what, host)
		}
	}
}

func TestTable(t *testing.T) {
	var out strings.Builder
	all := []measurement{
		{"holdfast", crash, 2 * time.Second, 100, 0},
		{"holdfast", crash, 5 * time.Second, 100, 1},
		{"holdfast", crash, 3 * time.Second, 100, 0},
		{"holdfast", planned, 500 * time.Millisecond, 10, 0},
	}
	if err := report(&out, setups[:2], all, "text"); err != nil {
		t.Fatal(err)
	}
	const want = `
| Manager | Settings | Event | Outage in seconds | Samples | Confirmed writes lost |
|---|---|---|---|---|---|
| Holdfast | defaults | power cut | 3.00 (2.00 to 5.00) | 3 | 1 of 300 |
| Holdfast | defaults | planned switch | 0.50 (0.50 to 0.50) | 1 | 0 of 10 |

`
	if out.String() != want[1:] {
		t.Errorf("got\n%s", &out)
	}
}

// TestPacemakerConfiguration: what is filled in is XML, and names the version.
func TestPacemakerConfiguration(t *testing.T) {
	text, err := pacemaker{token: 1000}.fill(cib, &bed{version: "17", lab: &hosts.Lab{}})
	if err != nil {
		t.Fatal(err)
	}
	for d := xml.NewDecoder(strings.NewReader(string(text))); ; {
		if _, err := d.Token(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
	}
	if !strings.Contains(string(text), `value="/var/lib/postgresql/17/main"`) {
		t.Errorf("the data folder is not there:\n%s", text)
	}
}
