package callback

import (
	"encoding/xml"
	"errors"
	"strings"
	"testing"
)

const sampleCIB = `<cib id="cib"><configuration id="conf"><resources id="res">
<primitive id="ip" type="IPaddr2"><meta id="ip-meta"><nvpair id="ip-role" name="target-role" value="Stopped"/></meta></primitive>
<group id="g"><primitive id="fs" type="Filesystem"/><primitive id="or" type="nginx"><op id="mon" interval="10"/></primitive></group>
</resources><constraints id="con">
<location id="cli-ban-ip" rsc="ip" score="-INFINITY"/><location id="l1" rsc="g" score="100"/><location id="l2" rsc="g" score="-5"/>
</constraints></configuration></cib>`

// paths are XPaths with the ids of what they select in sampleCIB, as libxml2 does.
var paths = [][2]string{
	{"/cib", "cib"},
	{"/resources", ""},
	{"//primitive", "ip fs or"},
	{"//resources/*", "ip g"},
	{`//primitive[@id="or" or @type='IPaddr2']`, "ip or"},
	{"//primitive[@id='fs' and @type='nginx']", ""},
	{"//primitive[@id!='fs'][op]", "or"},
	{"//primitive[1]", "ip fs"},
	{"(//primitive)[last()]", "or"},
	{"//primitive[position() > 1]", "or"},
	{"//primitive[not(.//nvpair[@name='target-role'])]", "fs or"},
	{"//primitive[meta/nvpair/@value = 'Stopped']/@type", "ip"},
	{"//nvpair/../..", "ip"},
	{"//op/ancestor::*[1]", "or"},
	{"//op/ancestor::group | //meta", "ip-meta g"},
	{"//primitive[parent::group]", "fs or"},
	{"//location[starts-with(@id, 'cli-')]", "cli-ban-ip"},
	{"//*[contains(@type, 'a and b')]", ""},
	{"//location[@score < 0]", "l2"},
	{"//location[@score = 100.0 or @score <= -5]", "l1 l2"},
	{"//location[@rsc = //group/@id]", "l1 l2"},
	{"//location[3]/preceding-sibling::*[1]", "l1"},
	{"//*[count(primitive) = 2]", "g"},
	{"//*[name() = 'op']", "mon"},
	{"//*[@interval]", "mon"},
	{"//location[1 + 1]", "l1"},
	{"//primitive/text()", ""},
	{"//meta/following::op", "mon"},
	{"//location[@rsc='g'][2]", "l2"},
	{"//location[@score > 0]", "l1"},
	{"/", "cib"},
}

func sample(t testing.TB) *element {
	root := &element{}
	if err := xml.Unmarshal([]byte(sampleCIB), root); err != nil {
		t.Fatal(err)
	}
	return root
}

func TestXPathSelects(t *testing.T) {
	for _, c := range paths {
		path, err := parsePath(c[0])
		if err != nil {
			t.Errorf("%s: %v", c[0], err)
			continue
		}
		found, err := selectFrom(sample(t), path)
		if err != nil {
			t.Errorf("%s: %v", c[0], err)
		}
		var ids []string
		for _, n := range found {
			ids = append(ids, n.element.attribute("id"))
		}
		if got := strings.Join(ids, " "); got != c[1] {
			t.Errorf("%s selects %q, not %q", c[0], got, c[1])
		}
	}
}

func TestXPathRefuses(t *testing.T) {
	for _, path := range []string{
		"", "//", "//a[", "//a[@id='x]", "//a]", "count(//a)", "//a[$v]", "//a)", "//a b", "//a) | (//b", "1", "//a = 1",
		"//a[contains(@id)]", "//a[unknown(@id)]", strings.Repeat("(", 1000) + "//a" + strings.Repeat(")", 1000), strings.Repeat("(", maxPath+1),
	} {
		var u usage
		if _, err := parsePath(path); !errors.As(err, &u) {
			t.Errorf("%.40q: %v", path, err)
		}
	}
}

func FuzzXPath(f *testing.F) {
	for _, c := range paths {
		f.Add(c[0])
	}
	root := sample(f)
	f.Fuzz(func(t *testing.T, text string) {
		if path, err := parsePath(text); err == nil && len(text) < 80 {
			found, _ := selectFrom(root, path)
			for _, n := range found {
				if !strings.HasPrefix(n.path(), "/cib") {
					t.Errorf("%s selects %q, which is no element of the document", text, n.path())
				}
			}
		}
	})
}
