package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
)

var (
	assignment = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\s*([\w.]+)\b\s*=?\s*('(?:[^'\\]|\\.|'')*'|[^\s#'=]+)`)
	})
	escape = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`''|\\.`) })
)

// parseSetting reads a line in the syntax of postgresql.conf. The name is "" if the line sets nothing.
func parseSetting(line string) (name, value string) {
	if strings.HasPrefix(strings.TrimSpace(line), "#") { // most lines are comments
		return "", ""
	}
	m := assignment().FindStringSubmatch(line)
	if m == nil {
		return "", ""
	}
	if m[2][0] != '\'' {
		return m[1], m[2]
	}
	return m[1], escape().ReplaceAllStringFunc(m[2][1:len(m[2])-1], func(escaped string) string {
		if i := strings.IndexByte("bfnrt", escaped[1]); i >= 0 {
			return "\b\f\n\r\t"[i : i+1]
		}
		return escaped[1:]
	})
}

// setting is the value that the server's own files give a setting, "" if none.
func (s *settings) setting(name string) string {
	if value, place := findSetting(filepath.Join(s.data, alteredFile), name, 0); place != "" {
		return value
	}
	return settingIn(s.configFile(), name, 0)
}

// settingIn finds the last value of a setting in a configuration file and in what it includes.
func settingIn(path, name string, depth int) string {
	value, _ := findSetting(path, name, depth)
	return value
}

// findSetting is [settingIn] with the place of the value, as FILE:LINE.
func findSetting(path, name string, depth int) (value, place string) {
	text, err := os.ReadFile(path)
	if err != nil || depth > 10 { // the server's limit
		return "", ""
	}
	for i, line := range strings.Split(string(text), "\n") {
		word, given := parseSetting(line)
		switch word = strings.ToLower(word); word {
		case name:
			value, place = given, fmt.Sprintf("%s:%d", path, i+1)
		case "include", "include_if_exists", "include_dir":
			if strings.HasSuffix(given, ".conf"+adoptedSuffix) { // the agent's settings are not the server's own
				continue
			}
			if !filepath.IsAbs(given) {
				given = filepath.Join(filepath.Dir(path), given)
			}
			files := []string{given}
			if word == "include_dir" {
				files, _ = filepath.Glob(filepath.Join(given, "[^.]*.conf")) // sorted, as the server reads them
			}
			for _, file := range files {
				if v, at := findSetting(file, name, depth+1); at != "" {
					value, place = v, at
				}
			}
		}
	}
	return value, place
}
