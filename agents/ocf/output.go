package ocf

import "github.com/holdfast-ha/holdfast/internal/program"

const (
	headBytes   = 16 << 10 // of the log, from its beginning
	tailBytes   = 32 << 10 // of the log, to its end
	errorsBytes = 8 << 10  // of stderr, to its end: there is the reason
)

// output collects what an agent prints, bounded however much that is.
type output struct {
	log    program.Buffer // stdout and stderr in the order of arrival
	stdout program.Buffer
	stderr program.Buffer
}

// newOutput keeps the given number of bytes from the beginning of stdout.
func newOutput(stdoutBytes int) *output {
	return &output{
		log:    program.Buffer{Head: headBytes, Tail: tailBytes},
		stdout: program.Buffer{Head: stdoutBytes},
		stderr: program.Buffer{Tail: errorsBytes},
	}
}
