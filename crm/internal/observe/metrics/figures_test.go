package metrics

import (
	"encoding/json"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var now = time.Date(2026, 3, 1, 12, 0, 5, 0, time.UTC)

func TestTheTableOfMetricsFitsTheDisk(t *testing.T) {
	if !slices.IsSortedFunc(All, func(a, b Info) int { return int(a.Kind) - int(b.Kind) }) {
		t.Fatal("it is not ordered by kind")
	}
	for kind, stored := range []string{
		"cpu cpus load1 memory memory-size swap cpu-pressure memory-pressure io-pressure read written received sent fullest",
		"disk-used disk-size disk-full disk-inodes disk-read disk-written disk-busy",
		"interface-received interface-sent interface-errors",
		"resource-cpu resource-memory resource-read resource-written resource-cpu-pressure resource-memory-pressure resource-io-pressure",
	} {
		var names []string
		for _, info := range Kind(kind).Metrics() {
			names = append(names, string(info.Metric))
		}
		if !strings.HasPrefix(strings.Join(names, " "), stored) || len(names) > MaxMetrics {
			t.Errorf("files have %s, in that order, and now it is %v", stored, names)
		}
	}
}

func TestASpanTakesTheFinestTierThatHasIt(t *testing.T) {
	const day = 24 * time.Hour
	for _, c := range []struct {
		q    Query
		want string
	}{
		{Query{}, "360 × 10s"},
		{Query{Points: 100}, "90 × 40s"},
		{Query{Span: day}, "1440 × 1m0s"},
		{Query{Until: now.Add(-10 * time.Hour)}, "60 × 1m0s"},
		{Query{Span: 7 * day}, "672 × 15m0s"},
		{Query{Span: 31 * day}, "744 × 1h0m0s"},
		{Query{Span: Longest}, "732 × 12h0m0s"},
	} {
		p := c.q.Plot(now, nil)
		if got := fmt.Sprintf("%d × %v", p.Points, time.Duration(p.Step)*time.Second); got != c.want {
			t.Errorf("%+v: %s, not %s", c.q, got, c.want)
		}
	}
}

func TestEveryQueryTravelsAndHasAValidPlot(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := Query{
			Span:   time.Duration(rapid.Int64Range(60, int64(Longest/time.Second)).Draw(t, "span")) * time.Second,
			Until:  now.Add(time.Duration(rapid.Int64Range(-1e9, 1e9).Draw(t, "until")) * time.Second),
			Points: rapid.IntMin(2).Draw(t, "points"), Nodes: []string{"a&b"}, Resource: "db", Sum: true, Metrics: []Metric{CPU},
		}
		v, _ := url.ParseQuery(q.Encode())
		if back, err := ParseQuery(v); err != nil || !reflect.DeepEqual(back, q) {
			t.Fatalf("%+v, %v", back, err)
		}
		if p := q.Plot(now, nil); !p.Valid() || p.Points > int64(q.Points) || p.End()-p.Start < int64(q.Span/time.Second) || p.End()-p.Step > now.Unix() {
			t.Fatalf("%+v", p)
		}
	})
	for _, bad := range []string{"span=1s", "span=1y", "span=9000h", "until=today", "points=1", "metric=cpu&metric=colour"} {
		v, _ := url.ParseQuery(bad)
		if _, err := ParseQuery(v); err == nil {
			t.Errorf("%s is taken", bad)
		}
	}
}

func frameOf(at int64, k Kind, name string, m Metric, v float64) Frame {
	s := NewSubject(k, name)
	s.Set(m, v)
	return Frame{At: at, Subjects: []Subject{s}}
}

func TestSumsKeepPeaksAndGaps(t *testing.T) {
	p := Plot{Start: 100, Step: 20, Points: 3, Metrics: []Metric{Memory, IOPressure}}
	draw := func(node string, frames ...Frame) []Series {
		return p.Draw(node, func(tell func(Frame)) {
			for _, f := range frames {
				tell(f)
			}
		})
	}
	series := slices.Concat(
		draw("n1", frameOf(90, Node, "", Memory, 99), frameOf(100, Node, "", Memory, 1), frameOf(110, Node, "", Memory, 3), frameOf(140, Node, "", IOPressure, 0.5)),
		draw("n2", frameOf(100, Node, "", Memory, 10), frameOf(120, Node, "", Memory, 20), frameOf(140, Node, "", IOPressure, 0.25), frameOf(140, Node, "", CPU, 1)),
		[]Series{{Node: "n3", Metric: Memory, Mean: Values{1}}}) // on another axis
	text, _ := json.Marshal(p.Graphs(series, true).Series)
	want := `[{"metric":"memory","mean":[12,20,null],"peak":[13,20,null]},{"metric":"io-pressure","mean":[null,null,0.5],"peak":[null,null,0.5]}]`
	var back []Series
	if err := json.Unmarshal(text, &back); string(text) != want || err != nil || fmt.Sprint(back[0].Peak) != "[13 20 NaN]" {
		t.Errorf("%s comes back as %v, %v", text, back, err)
	}
}

func TestStrainsDoNotFlap(t *testing.T) {
	var w Strains
	changes, lasts, round := "", false, 0
	feed := func(times int, k Kind, m Metric, values ...float64) {
		for i := range times {
			round++
			if is := len(w.Step(frameOf(0, k, "", m, values[i%len(values)]), Limits{Disk: 0.9, Pressure: 0.5})) > 0; is != lasts {
				changes, lasts = changes+fmt.Sprintf("%d:%v ", round, is), is
			}
		}
	}
	feed(100, Disk, DiskFull, 0.91, 0.89) // around the limit
	feed(100, Disk, DiskInodes, 0.91)
	feed(100, Disk, DiskFull, 0.91, 0.89, 0.89)
	feed(100, Disk, DiskFull, 0.8)
	feed(50, Node, MemoryPressure, 1) // not for long
	feed(50, Node, MemoryPressure, 0)
	feed(100, Node, MemoryPressure, 0.6)
	feed(100, Node, MemoryPressure, 0.3)
	feed(100, Node, MemoryPressure, 0.1)
	w.Resume(Strain{DiskFull, "/gone"})
	feed(100, Disk, DiskFull, 0)
	if want := "106:true 306:false 560:true 760:false 801:true 806:false "; changes != want || len(w.scores) > 0 {
		t.Errorf("%s, not %s; left: %v", changes, want, w.scores)
	}
	w.Resume(Strain{Metric: DiskFull})
	for range 6 {
		lasts = len(w.Step(frameOf(0, Disk, "", DiskFull, 1), Limits{Disk: 1})) > 0
	}
	if lasts {
		t.Error("a limit of 100% is never")
	}
}

func TestIOPressureNeedsACause(t *testing.T) {
	for name, c := range map[string]struct {
		load, busy float64
		strains    int
	}{"idle io_uring server": {2.1, 0.01, 0}, "busy disk": {2.1, 0.9, 1}, "slow NFS server": {3, 0.01, 1}} {
		f := frameOf(0, Node, "", IOPressure, 0.95)
		f.Subjects[0].Set(CPU, 2)
		f.Subjects[0].Set(Load1, c.load)
		f.Subjects = append(f.Subjects, frameOf(0, Disk, "/", DiskBusy, c.busy).Subjects...)
		var w Strains
		var got []Strain
		for range 100 {
			got = w.Step(f, Limits{Disk: 0.9, Pressure: 0.5})
		}
		if len(got) != c.strains {
			t.Errorf("%s: %v", name, got)
		}
	}
}
