package cib

import (
	"strings"
	"testing"
)

func TestSpellingsOfXMLAreRead(t *testing.T) {
	for text, want := range map[string]string{
		`<?xml version="1.0" encoding="utf-8" ?>` + "\n<cib a='1'/>\n": "1",
		"\ufeff<!-- a - b --><cib a='1'><!----></cib><!-- -> -->":      "1",
		`<cib a="&lt;&gt;&amp;&apos;&quot;&#10;&#xe9;" b='"' c=''/>`:   "<>&'\"\n\u00e9",
		"<cib a='gr\u00fcn \U0001f600' />":                             "gr\u00fcn \U0001f600",
		"<cib\r\n a = '1'\tb=\"2\"\r\n>\r\n<a\n/></cib\n>\r\n":         "1",
	} {
		root, err := parse(strings.NewReader(text), "x.xml", MaxSize)
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := root.attr("a"); got != want {
			t.Errorf("%q: the attribute is %q, not %q", text, got, want)
		}
	}
}
