package fault

import (
	"encoding/json"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// Before log format 9, a node tells its faults in these attributes. This file alone reads and writes their values.
const (
	AilmentsAttribute   = "holdfast-ailments"       // the [List.Sentences], one on each line
	ObjectionsAttribute = "holdfast-balancing"      // a JSON list of [Objection]
	SilentAttribute     = "holdfast-silent-servers" // lines of "RESOURCE ADDRESS..."
	StraysAttribute     = "holdfast-strays"         // lines of "RESOURCE HOW TO STOP IT"
	AsideAttribute      = "holdfast-mounted-aside"  // lines of "RESOURCE DIRECTORY"
	LinksAttribute      = "holdfast-links-down"     // words
	UnheardAttribute    = "holdfast-unheard"        // words
)

// Attributes are their names.
var Attributes = []string{AsideAttribute, StraysAttribute, ObjectionsAttribute, SilentAttribute, AilmentsAttribute, UnheardAttribute, LinksAttribute}

const couldNotRun = "it could not run "

// CouldNotRun is the sentence for resources that a node lacks something for. Older members parse it, so its form is fixed.
func CouldNotRun(resources []string, why string) string {
	return couldNotRun + strings.Join(resources, ", ") + ": " + why
}

// FromAttributes returns the faults in a node's attributes. Lacks come back as [CannotStart], and ailments as [Other].
func FromAttributes(values map[string]string) (out List) {
	for line := range strings.Lines(values[AilmentsAttribute]) {
		line = strings.TrimSpace(line)
		rest, lacks := strings.CutPrefix(line, couldNotRun)
		if !lacks {
			out = append(out, Fault{Code: Other, Text: line})
			continue
		}
		names, why, _ := strings.Cut(rest, ": ")
		for name := range strings.SplitSeq(names, ", ") {
			out = append(out, Fault{Code: CannotStart, Resource: name, Text: why})
		}
	}
	if text := values[ObjectionsAttribute]; text != "" {
		var all []Objection
		_ = json.Unmarshal([]byte(text), &all) // a value that somebody set by hand objects to nothing
		for _, o := range all {
			out = append(out, o.Faults()...)
		}
	}
	eachLine := func(attribute string, f func(resource, rest string)) {
		for line := range strings.Lines(values[attribute]) {
			resource, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
			f(resource, rest)
		}
	}
	words := func(f Fault, text string) {
		for f.Object = range strings.FieldsSeq(text) {
			out = append(out, f)
		}
	}
	eachLine(SilentAttribute, func(name, rest string) { words(Fault{Code: SilentServer, Resource: name}, rest) })
	eachLine(StraysAttribute, func(name, rest string) { out = append(out, Fault{Code: Stray, Resource: name, Text: rest}) })
	eachLine(AsideAttribute, func(name, rest string) { out = append(out, Fault{Code: MountedAside, Resource: name, Object: rest}) })
	words(Fault{Code: Unheard}, values[UnheardAttribute])
	words(Fault{Code: LinkDown}, values[LinksAttribute])
	return out
}

// AsAttributes returns the values of the attributes that tell these faults. It leaves out the empty ones.
func (l List) AsAttributes() map[string]string {
	values := map[string]string{}
	add := func(attribute, separator, text string) {
		if old := values[attribute]; old != "" {
			text = old + separator + text
		}
		values[attribute] = text
	}
	for _, line := range l.Sentences() {
		add(AilmentsAttribute, "\n", line)
	}
	if all := l.Objections(); len(all) > 0 {
		text, _ := json.Marshal(all) // it has only strings
		values[ObjectionsAttribute] = string(text)
	}
	for i, f := range l {
		switch {
		case f.Code == SilentServer && i > 0 && l[i-1].Code == f.Code && l[i-1].Resource == f.Resource:
			add(SilentAttribute, " ", f.Object)
		case f.Code == SilentServer:
			add(SilentAttribute, "\n", f.Resource+" "+f.Object)
		case f.Code == Stray:
			add(StraysAttribute, "\n", f.Resource+" "+f.Text)
		case f.Code == MountedAside:
			add(AsideAttribute, "\n", f.Resource+" "+f.Object)
		case f.Code == Unheard:
			add(UnheardAttribute, " ", f.Object)
		case f.Code == LinkDown:
			add(LinksAttribute, " ", f.Object)
		}
	}
	return values
}

// CheckNotPassed reports whether a result is of a check that fails within its grace. The log marks that only by
// the beginning of the reason, which is therefore fixed.
func CheckNotPassed(r policy.OpRecord) bool {
	return r.Degraded() && strings.HasPrefix(r.ExitReason, policy.CheckNotPassed)
}
