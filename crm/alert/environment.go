package alert

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// environment is what a script learns of an event, in the variables that the
// chapter "Alerts" of "Pacemaker Explained" defines.
func (s Sender) environment(c Call, e Event) []string {
	out := []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"}
	add := func(name, value string) { out = append(out, "CRM_alert_"+name+"="+value) }
	number := func(name string, value int64) { add(name, strconv.FormatInt(value, 10)) }
	add("version", s.Version)
	add("recipient", c.Recipient)
	number("node_sequence", int64(e.Index))
	add("timestamp", timestamp(c.Format, e.At))
	number("timestamp_epoch", e.At.Unix())
	number("timestamp_usec", int64(e.At.Nanosecond()/1000))
	add("kind", map[Kind]string{Node: "node", Fencing: "fencing", Resource: "resource", Servers: "resource", Attribute: "attribute", JobFailed: "job", JobMissed: "job", JobLate: "job"}[e.Kind])
	add("node", e.Node)
	if (e.Kind == Node || e.Kind == Attribute) && s.Number != nil && s.Number(e.Node) != 0 {
		add("nodeid", strconv.FormatUint(s.Number(e.Node), 10))
	}
	switch e.Kind {
	case Node:
		add("desc", e.State)
	case Fencing:
		add("desc", e.Text)
		add("task", e.Task)
		number("rc", e.RC)
	case Resource, Servers:
		add("desc", e.Text)
		add("task", e.Task)
		add("rsc", e.Resource)
		number("interval", e.Interval.Milliseconds())
		number("rc", e.RC)
		number("target_rc", e.Expected)
		number("status", e.Status)
		number("exec_time", e.Took.Milliseconds())
	case JobFailed, JobMissed, JobLate:
		add("desc", e.Text)
		add("task", string(e.Kind))
		add("job", e.Job)
		number("run", int64(e.Run))
		number("rc", e.RC)
		add("output", plain.Text(e.Output))
	case Attribute:
		add("attribute_name", e.Attribute)
		add("attribute_value", e.Value)
	}
	if e.Kind == Servers {
		add("failed_servers", e.Failed)
		add("good_servers", e.Good)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Params)) {
		out = append(out, name+"="+c.Params[name])
	}
	return out
}

// timestamp writes a time as date(1) does, for the conversions that a log line
// needs; others stay as they are. %06N are microseconds.
func timestamp(format string, t time.Time) string {
	out := make([]byte, 0, 2*len(format))
	for i := 0; i < len(format); i++ {
		if format[i] != '%' || i+1 == len(format) {
			out = append(out, format[i])
			continue
		}
		digits := 0
		for i++; i+1 < len(format) && format[i] >= '0' && format[i] <= '9'; i++ {
			digits = digits*10 + int(format[i]-'0')
		}
		if format[i] == 'N' {
			nanos := strconv.Itoa(1_000_000_000 + t.Nanosecond())[1:]
			if digits > 0 && digits < len(nanos) {
				nanos = nanos[:digits]
			}
			out = append(out, nanos...)
			continue
		}
		if layout, ok := layouts[format[i]]; ok {
			out = t.AppendFormat(out, layout)
			continue
		}
		switch format[i] {
		case 's':
			out = strconv.AppendInt(out, t.Unix(), 10)
		case '%':
			out = append(out, '%')
		default:
			out = append(out, '%', format[i])
		}
	}
	return string(out)
}

var layouts = map[byte]string{
	'Y': "2006", 'y': "06", 'm': "01", 'd': "02", 'e': "_2", 'H': "15", 'I': "03", 'M': "04", 'S': "05", 'p': "PM", 'F': "2006-01-02",
	'T': "15:04:05", 'R': "15:04", 'D': "01/02/06", 'a': "Mon", 'A': "Monday", 'b': "Jan", 'B': "January", 'j': "002", 'z': "-0700", 'Z': "MST",
}
