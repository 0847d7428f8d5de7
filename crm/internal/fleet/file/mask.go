package file

import (
	"regexp"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// Private reports whether the block denies other users read access. Diffs and reports omit such content.
func (s Spec) Private() bool { return s.Mode != 0 && s.Mode&0o004 == 0 }

// setting matches the text before a value: "NAME =", "NAME:", or the first word of a line.
var setting = regexp.MustCompile(`([\w.-]+)\\?["']?\s*[=:]\s*|^\s*([\w.-]+)\s+`)

// Mask hides the recognizable passwords and keys in the content of a file.
func Mask(content string) string {
	if strings.Contains(content, "PRIVATE KEY-----") {
		return secretive.Hidden
	}
	lines := strings.Split(content, "\n")
	for i, line := range lines {
		if at := passwordOffset(line); secretive.Value(line[:at]) {
			lines[i] = secretive.Hidden
		} else if at < len(line) {
			lines[i] = line[:at] + secretive.Hidden
		}
	}
	return strings.Join(lines, "\n")
}

// passwordOffset returns the start of the first secret value in a line, or the length of the line.
func passwordOffset(line string) int {
	for _, at := range setting.FindAllStringSubmatchIndex(line, -1) {
		name, value := line[max(at[2], at[4]):max(at[3], at[5])], line[at[1]:]
		isLocation := at[2] < 0 && (strings.HasPrefix(value, "/") || strings.HasSuffix(name, "_pass") && strings.Contains(value, ":")) // as in nginx.conf
		if secretive.Name(name) && !isLocation {
			return at[1]
		}
	}
	return len(line)
}
