package importer

import (
	"strings"
	"testing"
)

func TestCrmshWithoutBackslashes(t *testing.T) {
	const original = `node n1 \
	attributes \
	site.name=a
primitive a Dummy \
	params \
	meta \
	op \
	monitor interval=5 \
	op_params depth=0
primitive b \
	ocf:heartbeat:Dummy \
# a comment
	params state="one \
	two" \
	meta 2: priority=1 \
	meta
group g \
	a b \
	meta \
	target-role=Stopped
location l g \
	rule -inf: \
	#uname eq n1 \
	or not_defined up
order o \
	Mandatory: \
	a b
alert note /usr/bin/note \
	select fencing \
	to ops
property options: \
	stonith-enabled=false
`
	translate := func(text string) string {
		r, err := Import([]File{{"f", []byte(text)}}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		return string(r.Text)
	}
	for _, ending := range []string{"\n", " \r\n"} {
		if got, want := translate(strings.ReplaceAll(original, " \\\n", ending)), translate(original); got != want {
			t.Errorf("got:\n%s\nwant:\n%s", got, want)
		}
	}
}
