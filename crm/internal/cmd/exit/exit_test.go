package exit

import (
	"os"
	"testing"
)

func TestOutcome(t *testing.T) {
	for _, c := range []struct {
		err     error
		code    Code
		message string
	}{
		{nil, OK, ""},
		{os.ErrNotExist, Failure, "file does not exist"},
		{Errorf(NoQuorum, "no quorum"), NoQuorum, "no quorum"},
		{&Error{Code: Changes}, Changes, ""},
	} {
		if code, message := Outcome(c.err); code != c.code || message != c.message {
			t.Errorf("%v: got %d, %q", c.err, code, message)
		}
	}
}
