package screen

import (
	"errors"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// What a terminal is told (xterm's control sequences, which the others know as well).
const (
	enter   = "\x1b[?1049h\x1b[?25l\x1b[?7l" // the other screen, no cursor, lines that are too wide are cut
	leave   = "\x1b[?7h\x1b[?25h\x1b[?1049l"
	home    = "\x1b[H"
	lineEnd = "\x1b[0m\x1b[K" // a colour ends with its line; the rest of the line is empty
)

// Screen is a terminal that shows one text.
type Screen struct {
	out *os.File

	mu    sync.Mutex
	page  page
	shown bool // there is a text

	done  chan struct{}
	quit  func() // closes done
	close []func()
}

// Open takes a terminal over until Close.
func Open(in, out *os.File) (*Screen, error) {
	s := &Screen{out: out, done: make(chan struct{})}
	s.quit = sync.OnceFunc(func() { close(s.done) })
	s.measure()
	restore, err := MakeRaw(in)
	if err != nil {
		return nil, err
	}
	stop, err := Typed(in, s.typed)
	if err != nil {
		restore()
		return nil, err
	}
	_, err = out.WriteString(enter)
	s.close = []func(){s.followSize(), stop, func() { _, _ = out.WriteString(leave) }, restore}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close gives the terminal back as it was.
func (s *Screen) Close() {
	for _, end := range s.close {
		end()
	}
	s.close = nil
}

// Done is closed when the person wants to end.
func (s *Screen) Done() <-chan struct{} { return s.done }

// Show shows another text, which keeps the place of the former one.
func (s *Screen) Show(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shown = true
	s.page.show(text)
	s.draw()
}

var errQuit = errors.New("the user quit")

func (s *Screen) typed(text []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.ContainsFunc(keys(string(text)), s.page.press) {
		s.quit()
		return errQuit
	}
	s.draw()
	return nil
}

// followSize draws anew when the terminal's size changes, until it is ended.
func (s *Screen) followSize() (end func()) {
	sizes, over, ended := make(chan os.Signal, 1), make(chan struct{}), make(chan struct{})
	signal.Notify(sizes, unix.SIGWINCH)
	go func() {
		defer close(ended)
		for {
			select {
			case <-sizes:
				s.mu.Lock()
				s.measure()
				s.draw()
				s.mu.Unlock()
			case <-over:
				return
			}
		}
	}()
	return func() {
		signal.Stop(sizes)
		close(over)
		<-ended
	}
}

// measure asks for the size; a terminal that does not know it has 80 columns and 24 lines.
func (s *Screen) measure() {
	width, height := 80, 24
	if size, err := unix.IoctlGetWinsize(int(s.out.Fd()), unix.TIOCGWINSZ); err == nil && size.Col > 0 && size.Row > 0 {
		width, height = int(size.Col), int(size.Row)
	}
	s.page.resize(width, height)
}

// draw writes all lines at once over those that are there, so that nothing flickers.
func (s *Screen) draw() {
	if s.shown {
		_, _ = s.out.WriteString(home + strings.Join(s.page.visible(), lineEnd+"\r\n") + lineEnd)
	}
}
