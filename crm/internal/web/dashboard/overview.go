package dashboard

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/metrics"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

const (
	// tick is how often the heartbeats are looked at while a page is open.
	tick = 40 * time.Millisecond
	// silence is the age of a node's last heartbeat at which the page says so. That is sooner
	// than the cluster suspects the node, and nothing but the page acts on it.
	silence = 350 * time.Millisecond
	// maxAge is how long a status is used although no change was signalled: rules expire, and
	// disks fill, without one.
	maxAge = 5 * time.Second
	// slowReading is more than a viewer should wait for a status.
	slowReading = 200 * time.Millisecond
	// eventsRead are searched for the time at which a resource stopped.
	eventsRead = 200
	// eventsShown are the rows of the latest events. The style sheet shows as many as there is room for.
	eventsShown = 18
	// extrasLimit is how long other nodes are waited for.
	extrasLimit = 2 * time.Second
)

// overview keeps the current frame. A goroutine renews it while pages are open.
type overview struct {
	feed   api.Feed
	client *api.Client
	closed chan struct{}
	work   sync.WaitGroup

	reading sync.Mutex // held while a status is read, which takes long in a large cluster
	changed <-chan struct{}
	readAt  time.Time
	cost    time.Duration // of the last reading

	mu       sync.Mutex
	frame    *frame
	extras   extras
	extrasAt time.Time        // when their reading began
	renewed  notify.Broadcast // of a new frame
	slow     bool             // the last reading was
	viewers  int
	watched  time.Time     // since when there have been viewers
	stop     chan struct{} // closed when the last viewer goes
}

func newOverview(f api.Feed, c *api.Client) *overview {
	return &overview{feed: f, client: c, closed: make(chan struct{})}
}

func (o *overview) close() {
	o.mu.Lock()
	if !notify.Closed(o.closed) {
		close(o.closed)
	}
	o.mu.Unlock()
	o.work.Wait()
}

// current is a frame that has all changes up to the call. If reading is slow and other pages keep
// the frame current, it is the latest one: the stream brings the rest.
func (o *overview) current() *frame {
	o.mu.Lock()
	kept := o.viewers > 0 && o.slow && time.Since(o.watched) > maxAge
	o.mu.Unlock()
	if !kept {
		o.read(false)
	}
	o.listen()
	f, _ := o.latest()
	return f
}

func (o *overview) latest() (*frame, <-chan struct{}) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.frame, o.renewed.Next()
}

// read takes a new status if there is one. With spare, reading takes at most a fifth of the time
// during a storm of changes, and a hundredth without changes.
func (o *overview) read(spare bool) {
	o.reading.Lock()
	defer o.reading.Unlock()
	age := time.Since(o.readAt)
	news := o.changed == nil || notify.Closed(o.changed)
	if news && spare && age < 4*o.cost || !news && age < max(maxAge, 100*o.cost) {
		return
	}
	begun := time.Now()
	o.changed = o.feed.Changed()
	status := o.feed.Status()
	var events []history.Event
	if old, _ := o.latest(); old != nil && old.Status.Index == status.Index && news {
		events = old.events
	} else {
		events, _ = o.feed.Events(eventsRead) // the timeline says why the history can not be read
	}
	o.mu.Lock()
	o.publish(newFrame(status, events, silentNodes(o.feed.Cluster(), time.Now()), o.extras, o.frame))
	o.readAt = time.Now()
	o.cost = o.readAt.Sub(begun)
	o.slow = o.cost > slowReading
	o.mu.Unlock()
}

// listen renews the frame if a node has fallen silent, or speaks again.
func (o *overview) listen() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if silent := silentNodes(o.feed.Cluster(), time.Now()); o.frame != nil && !slices.Equal(silent, o.frame.silent) {
		o.publish(newFrame(o.frame.Status, o.frame.events, silent, o.extras, o.frame))
	}
}

// measure renews the figures and locks once they are older than a measurement. Other nodes have to be
// asked for them, so no status waits for this.
func (o *overview) measure() {
	o.mu.Lock()
	f, due := o.frame, o.frame != nil && time.Since(o.extrasAt) >= metrics.Interval
	if due {
		o.extrasAt = time.Now()
	}
	o.mu.Unlock()
	if !due {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), extrasLimit)
	defer cancel()
	x := readExtras(ctx, o.client, f.Status)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.extras = x
	o.publish(newFrame(o.frame.Status, o.frame.events, o.frame.silent, x, o.frame))
}

// measured is the latest frame, with new figures if they come soon. Otherwise the stream brings them.
func (o *overview) measured() *frame {
	soon, done := context.WithTimeout(context.Background(), slowReading)
	defer done()
	o.mu.Lock()
	if !notify.Closed(o.closed) {
		o.work.Go(func() { o.measure(); done() })
	}
	o.mu.Unlock()
	<-soon.Done()
	f, _ := o.latest()
	return f
}

// publish is called with o.mu held.
func (o *overview) publish(f *frame) {
	o.frame = f
	o.renewed.Notify()
}

// silentNodes leaves out those that only this node does not hear: what they run is not down.
func silentNodes(c api.Cluster, now time.Time) []string {
	var names []string
	for _, m := range c.Members {
		late := m.State == "up" && !m.LastHeard.IsZero() && now.Sub(m.LastHeard) > silence
		if m.Name != c.Self && (late || m.State == "suspect" || m.State == "lost") && !c.LongUnheard(m, now) {
			names = append(names, m.Name)
		}
	}
	return names
}

// watch keeps the frame current until the returned function is called.
func (o *overview) watch() (leave func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.viewers++; o.viewers == 1 {
		stop := make(chan struct{})
		o.stop, o.watched = stop, time.Now()
		if !notify.Closed(o.closed) {
			o.work.Go(func() { o.repeat(stop, func() { o.read(true) }) })
			o.work.Go(func() { o.repeat(stop, o.listen) })
			o.work.Go(func() { o.repeat(stop, o.measure) })
		}
	}
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.viewers--; o.viewers == 0 {
			close(o.stop)
		}
	}
}

func (o *overview) repeat(stop <-chan struct{}, step func()) {
	t := time.NewTicker(tick)
	defer t.Stop()
	for {
		select {
		case <-t.C:
			step()
		case <-stop:
			return
		case <-o.closed:
			return
		}
	}
}

// newFrame renders the overview.
func newFrame(st *api.Status, events []history.Event, silent []string, x extras, before *frame) *frame {
	f := &frame{Status: st, events: events, silent: silent, lists: map[string][]part{}, updates: map[updateKey][]byte{}}
	nodes := nodeCards(st, silent)
	rows := resourceRows(st, nodes)
	notices := noticesOf(st, nodes, rows, events)
	f.Summary = summarize(st, nodes, rows, notices)
	notices = gathered(nodes, notices)
	f.Summary.Unlisted = max(0, len(notices)-maxNotices)
	failovers := timeline.Failovers(events, st.Resources)
	incidents := incidentsOf(st, events, failovers)
	if at := slices.IndexFunc(incidents, func(e eventRow) bool { return e.Steps != nil && len(e.Steps.Outages) > 0 }); at >= 0 {
		f.Summary.LastFailover = incidents[at].At
	}
	f.render(headList, []item{{"health", f.Summary}}, before)
	f.render("verdict", []item{{"verdict", f.Summary}}, before)
	f.render("notices", itemsOf(notices[:min(len(notices), maxNotices)], func(n notice) string { return n.Text }), before)
	f.render("nodes", itemsOf(wallCards(st, nodes, rows, x), func(n wallCard) string { return n.Name }), before)
	databases := databasesOf(st, silent)
	rows = moveRowsInto(databases, rows)
	f.render("databases", itemsOf(databases, func(d database) string { return d.Resource }), before)
	f.render("resources", itemsOf(rows, func(r resourceRow) string { return r.ID }), before)
	f.render("settings", itemsOf(settingsOf(st.Manual), func(s setting) string { return s.Kind + s.ID }), before)
	f.render("roll", itemsOf(rollRows(st.Roll), func(r rollRow) string { return r.Node }), before)
	f.render("incidents", itemsOf(incidents, func(e eventRow) string { return e.Link + e.What }), before)
	f.render("events", itemsOf(besides(incidents, folded(events, failovers, false), eventsShown), func(e eventRow) string { return e.Link + e.What }), before)
	f.seal(nodes)
	return f
}

func itemsOf[T any](list []T, key func(T) string) []item {
	out := make([]item, len(list))
	for i, v := range list {
		out[i] = item{key(v), v}
	}
	return out
}

// overviewPage has one frame for all viewers. The style sheet makes links of the buttons that a role may not use.
func (d *Dashboard) overviewPage(r *http.Request, _ *frame) (*page, error) {
	now := d.overview.measured()
	data := struct {
		*frame
		Rights api.Rights
	}{now, d.rights(r)}
	return &page{Title: "Overview", Section: "overview", Template: "overview", Data: data, shows: now}, nil
}
