package process

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sync"
)

// interpreters take the name of a script as their first argument that is no option.
var interpreters = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:(?:ba|da)?sh|(?:python|perl|ruby|php)[\d.]*)$`) })

// absentScript is the script that a command gives to its interpreter by a full path, if this node lacks it; or it is "".
// Only the plainest forms are judged, since an option may change what the next argument means.
func absentScript(command []string) string {
	program, args := filepath.Base(command[0]), command[1:]
	switch {
	case len(args) > 1 && (program == "java" && args[0] == "-jar" || interpreters().MatchString(program) && args[0] == "-u"):
		args = args[1:]
	case len(args) == 0 || !interpreters().MatchString(program):
		return ""
	}
	if _, err := os.Stat(args[0]); filepath.IsAbs(args[0]) && errors.Is(err, fs.ErrNotExist) {
		return args[0]
	}
	return ""
}
