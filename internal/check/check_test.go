package check

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

func parseOne(t *testing.T, text string) Check {
	t.Helper()
	checks, err := Parse(text)
	if err != nil || len(checks) != 1 {
		t.Fatalf("Parse(%q) = %v, %v", text, checks, err)
	}
	return checks[0]
}

func TestWrongArguments(t *testing.T) {
	for text, want := range map[string]string{
		"htp":                                  `there is no check "htp"`,
		"tcp path=/":                           `has no argument "path"`,
		"tcp port=70000":                       "from 1 to 65535",
		"tcp port=1 port=2":                    "each argument once",
		"tcp address=10.0.0.320:80":            "neither HOST nor HOST:PORT",
		"tcp address=http://web/":              "neither HOST nor HOST:PORT",
		"tcp address=web:http":                 "a port is a number",
		"tcp address=web:80 port=81":           "already has a port",
		"tcp interval=100ms":                   "from 500ms to 24h",
		"tcp fail-after=0":                     "from 1 to 1000",
		"http path=health":                     "must begin with /",
		"http path=http://web/health":          "must begin with /",
		`http host="a\r\nX: y"`:                "not a host name",
		"http status=2xx":                      "neither a code",
		"http status=299-200":                  "neither a code",
		"http insecure=true":                   "need tls = true",
		"http tls=true ca-file=ca.pem":         "absolute path",
		`http body="open`:                      "has no closing quote",
		"dns":                                  "needs the name",
		"dns name=a..b":                        "not a host name",
		"dns name=a type=AA":                   "one of A, AAAA",
		`smtp helo="a\r\nMAIL FROM:<>"`:        "not a host name",
		"mysql user=a password=hunter2":        "must be a secret",
		"postgres password=secret:db":          "needs a user",
		`mysql query="SELECT 1"`:               "needs a user",
		"postgres user=a expect=t":             "needs a query",
		"mysql insecure=true":                  "need tls = true",
		"ping port=80":                         `has no argument "port"`,
		"ping address=10.0.0.1:80":             "remove the port",
		"exec":                                 "needs a command",
		"exec command=./probe":                 "absolute path",
		`exec command="curl -s web | grep ok"`: "without a shell",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestTextIsReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var checks []Check
		for _, body := range rapid.SliceOfN(rapid.StringMatching(`[a ;="\\\n\x{e4}]*`), 1, 3).Draw(t, "bodies") {
			c, problems := New(HTTP, map[string]string{"body": body, "address": "[::1]:80"})
			if problems != nil {
				t.Fatal(problems)
			}
			checks = append(checks, c)
		}
		again, err := Parse(Text(checks...))
		if diff := cmp.Diff(checks, again, cmp.AllowUnexported(Check{}, span{})); err != nil || diff != "" {
			t.Fatal(Text(checks...), err, diff)
		}
	})
}

// The reference looks back over the answers since the last change of the verdict.
func TestVerdictFollowsTheLastAnswers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := Check{FailAfter: rapid.IntRange(1, 4).Draw(t, "fail-after"), PassAfter: rapid.IntRange(1, 4).Draw(t, "pass-after")}
		h, good, since := Health{Good: true}, true, []bool{}
		for _, a := range rapid.SliceOf(rapid.SampledFrom([]Answer{{OK: true}, {}, {Unable: true}})).Draw(t, "answers") {
			h = h.After(a, c)
			if !a.Unable {
				since = append(since, a.OK)
			}
			needed := map[bool]int{true: c.FailAfter, false: c.PassAfter}[good]
			if len(since) >= needed && !slices.Contains(since[len(since)-needed:], good) {
				good, since = !good, nil
			}
			if h.Good != good || h.Good != (h.Why == "") {
				t.Fatalf("got %+v, want good = %v", h, good)
			}
		}
	})
}

func FuzzParse(f *testing.F) {
	f.Add(`http path=/a status=200,300-399; exec command="a 'b c'"`)
	f.Fuzz(func(t *testing.T, text string) {
		checks, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(Text(checks...)); err != nil || Text(again...) != Text(checks...) {
			t.Fatalf("%q became %q: %v", text, Text(again...), err)
		}
	})
}
