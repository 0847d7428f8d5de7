package policy

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/golden"
)

// valueReaders are the functions that testdata/values/values.txt calls.
var valueReaders = map[string]func(a, b string) any{
	"bool":     func(a, _ string) any { return fmt.Sprint(IsTrue(a), IsFalse(a)) },
	"integer":  func(a, _ string) any { return ifValid(parseInt(a)) },
	"count":    func(a, _ string) any { return intAtLeast(a, 1) },
	"span":     func(a, _ string) any { return ifValid(parseMS(a)) },
	"interval": func(a, _ string) any { return ifValid(parseInterval(a)) },
	"timeout":  func(a, _ string) any { return parseTimeout(a) },
	"seconds":  func(a, _ string) any { ms, _ := parseMS(a); return roundedSeconds(ms) },
	"score":    func(a, _ string) any { return ifValid(healthColours{-3, -2, 1}.parseScore(a, 0)) },
	"sum": func(a, b string) any {
		x, _ := healthColours{}.parseScore(a, 0)
		y, _ := healthColours{}.parseScore(b, 0)
		return scoreText(addScores(x, y))
	},
	"name-order": func(a, b string) any { return fmt.Sprint(lessName(a, b), lessName(b, a)) },
	"version":    func(a, b string) any { return fmt.Sprint(compareVersions(a, b), compareVersions(b, a)) },
	"base-name":  func(a, _ string) any { return baseName(a) },
	"fail-count": func(a, _ string) any { return ifValid(failureName(a)) },
	"ticket":     func(a, _ string) any { return ValidTicketName(a) },
	"xml":        func(a, _ string) any { return string(appendXML(nil, a)) },
	"id":         func(a, _ string) any { return xmlName(a) },
	"addresses":  func(a, _ string) any { return bundleAddresses(a, 3) },
	"digest":     func(a, b string) any { return ParameterDigest(map[string]string{"p": a, "q": "1"}, b) },
	"date": func(a, b string) any {
		now := time.Date(2026, 3, 4, 5, 6, 7, 0, time.FixedZone("", 3600))
		date, ok := parseDate(a, now)
		if duration, valid := parseISODuration(b); valid {
			date = duration.addTo(date)
		}
		return ifValid(date.UTC().Format(time.DateTime), ok)
	},
}

func ifValid[T any](value T, ok bool) any {
	if !ok {
		return "invalid"
	}
	return value
}

// TestValues reads lines of the form "FUNCTION ARGUMENT [| ARGUMENT] => RESULT". An argument may be a quoted string.
func TestValues(t *testing.T) {
	unquote := func(text string) string {
		text = strings.TrimSpace(text)
		if plain, err := strconv.Unquote(text); err == nil {
			return plain
		}
		return text
	}
	golden.Scripts(t, "testdata/values/*.txt", func(_ *testing.T, text string) string {
		lines := strings.Split(text, "\n")
		for i, line := range lines {
			if call, _, isCall := strings.Cut(line, " =>"); isCall {
				function, arguments, _ := strings.Cut(call, " ")
				a, b, _ := strings.Cut(arguments, "|")
				lines[i] = fmt.Sprint(call, " => ", valueReaders[function](unquote(a), unquote(b)))
			}
		}
		return strings.Join(lines, "\n")
	})
}
