package callback

import "strings"

// lacksDelay reports whether an older daemon has refused an attribute's delay.
// It says so only in the words of its JSON decoder.
func lacksDelay(err error) bool {
	return err != nil && strings.Contains(err.Error(), `unknown field "delay-ms"`)
}
