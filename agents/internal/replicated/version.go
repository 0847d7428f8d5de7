package replicated

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// AllowUntested is the parameter that admits a version newer than the tested ones.
const AllowUntested = "allow-untested-version"

// Versions are the release series of a database that its agent knows, such as "18" or "11.8".
type Versions struct{ Product, Oldest, Newest string }

// Refuses says why a server of this version is not started, or is "". The version may have
// more parts than a series, and any suffix: "19beta1", "11.8.9-MariaDB".
func (v Versions) Refuses(version string, allowUntested bool) string {
	found, newest := numbers(version), numbers(v.Newest)
	switch {
	case len(found) > 0 && slices.Compare(found, numbers(v.Oldest)) < 0:
		return fmt.Sprintf("%s %s is too old: the agent needs %s or later", v.Product, version, v.Oldest)
	case allowUntested:
		return ""
	case len(found) == 0:
		return fmt.Sprintf("%s does not report its version (%s): to run it anyway, set %s = true", v.Product, cmp.Or(version, "no answer"), AllowUntested)
	case slices.Compare(found[:min(len(found), len(newest))], newest) > 0:
		return fmt.Sprintf("%s %s is newer than %s, the latest version that the agent supports: to run it anyway, set %s = true", v.Product, version, v.Newest, AllowUntested)
	}
	return ""
}

// numbers are the parts of a version, up to its suffix.
func numbers(version string) (parts []int) {
	suffix := strings.TrimLeft(version, "0123456789.")
	for part := range strings.SplitSeq(strings.TrimSuffix(version, suffix), ".") {
		if n, err := strconv.Atoi(part); err == nil {
			parts = append(parts, n)
		}
	}
	return parts
}
