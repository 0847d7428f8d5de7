// Package secretive uses heuristics to recognize sensitive values that must not be displayed. It is needed
// because resource agents cannot mark a parameter as secret, and URLs may contain passwords.
package secretive

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// words mark a parameter as secret wherever they stand in its name. A community
// is the password of SNMP, kg the key of IPMI.
var words = []string{"passw", "passphrase", "requirepass", "pwd", "secret", "token", "key", "credential", "auth", "community", "_kg"}

// slips are in the usual misspellings of "password" and "secret". A diagnostic shows the line of
// an unknown parameter, and the value is as secret as under the right name.
var slips = []string{"pasw", "pssw", "psw", "passow", "passord", "pasow", "pasord", "pasphrase", "assword", "assowrd", "sswd", "secert", "scret", "sercet"}

// harmless endings turn such a name into one that says where the secret is, or
// how it is used, not what it is.
var harmless = []string{"file", "path", "script", "url", "_use_empty"}

// Name reports whether the value of a parameter of that name must not be shown.
func Name(name string) bool {
	name = strings.ToLower(name)
	if name == "pass" || strings.HasSuffix(name, "_pass") { // within a name it is mostly another word
		return true
	}
	return !slices.ContainsFunc(harmless, func(end string) bool { return strings.HasSuffix(name, end) }) && hasWord(name)
}

// hasWord reports whether a text in lower case has one of the words or slips.
func hasWord(text string) bool {
	within := func(word string) bool { return strings.Contains(text, word) }
	return slices.ContainsFunc(words, within) || slices.ContainsFunc(slips, within)
}

// Value reports whether a text has a password in it: in an address, such as
// "https://user:password@host/", or behind its name, such as "--password=x" or
// "--password x" in a command and "DB_PASSWORD=x" in an environment.
func Value(text string) bool {
	if len(named(text)) > 0 {
		return true
	}
	if !strings.Contains(text, "://") || !strings.Contains(text, "@") {
		return false
	}
	_, err := url.Parse(strings.TrimSpace(text))
	return err != nil || userinfo().MatchString(text) // what cannot be read is not shown to be harmless
}

// Inside returns the passwords that [Value] finds in a text, to be taken out of a program's
// output. Values below four characters, as in "--auth=no", would match everywhere and are left out.
func Inside(text string) []string {
	if !Value(text) {
		return nil
	}
	values := named(text)
	for _, found := range userinfo().FindAllStringSubmatch(text, -1) {
		values = append(values, found[1])
		if plain, err := url.PathUnescape(found[1]); err == nil && plain != found[1] {
			values = append(values, plain)
		}
	}
	return slices.DeleteFunc(values, func(v string) bool { return len(v) < 4 })
}

// userinfo finds the password of a URL anywhere in a text. People do not always encode it, so it
// ends at the last "@" of the word, unless the text before the first "/" is a host and a port.
var userinfo = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`://[^\s/:\[]*:((?:\d*[^\s/\d]\S*|\d*))@`)
})

var (
	// label matches what stands before a value: "NAME=", "--NAME " or "-NAME ".
	label = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`([^\s,;&?"'=:/(]+)=|\B(--?\w[\w.-]*)["']?\s+`)
	})
	// argument matches a value: in quotes, which may be escaped, or else up to a space or a quote.
	argument = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:\\?"([^"]*?)\\?"|'([^']*)'|["']?([^\s"']+))`)
	})
	// nextSetting matches the end of a value in a list of settings or in an address.
	nextSetting = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[,;&?](?:[\w.-]+=.*|[,;&]*)$`) })
)

// named are the passwords that stand behind their names in a text.
func named(text string) []string {
	if !hasWord(strings.ToLower(text)) {
		return nil
	}
	var values []string
	for _, at := range label().FindAllStringSubmatchIndex(text, -1) {
		isFlag, rest := at[2] < 0, text[at[1]:]
		if !Name(text[at[0]:max(at[3], at[5])]) || isFlag && strings.HasPrefix(rest, "-") { // another flag follows
			continue
		}
		if found := argument().FindStringSubmatch(rest); found != nil {
			if value := found[1] + found[2] + nextSetting().ReplaceAllString(found[3], ""); value != "" {
				values = append(values, value)
			}
		}
	}
	return values
}
