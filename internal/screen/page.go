package screen

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// page is the part of a text that a terminal shows: pure, without the terminal.
type page struct {
	text          string
	width, height int
	top           int // the first line that is shown
	lines         []string
}

// room is how many lines of the text fit; the last one of the terminal tells what is hidden.
func (p *page) room() int { return max(p.height-1, 1) }

func (p *page) show(text string) {
	p.text = text
	p.lay()
}

func (p *page) resize(width, height int) {
	p.width, p.height = width, height
	p.lay()
}

func (p *page) lay() {
	p.lines = nil
	for line := range strings.SplitSeq(strings.TrimRight(p.text, "\n"), "\n") {
		p.lines = append(p.lines, Wrap(line, p.width)...)
	}
	p.scroll(0)
}

// scroll never leaves the text.
func (p *page) scroll(by int) {
	p.top = max(min(p.top+by, len(p.lines)-p.room()), 0)
}

// press takes what one key sends. quit says that it was one that ends.
func (p *page) press(key string) (quit bool) {
	switch key {
	case "q", "Q", "\x03": // Ctrl-C
		return true
	case "\x1b[A", "\x1bOA", "k", "y", "\x10":
		p.scroll(-1)
	case "\x1b[B", "\x1bOB", "j", "e", "\r", "\n", "\x0e":
		p.scroll(1)
	case "\x1b[5~", "b", "\x02":
		p.scroll(-p.room())
	case "\x1b[6~", " ", "f", "\x06":
		p.scroll(p.room())
	case "u", "\x15":
		p.scroll(-p.room() / 2)
	case "d", "\x04":
		p.scroll(p.room() / 2)
	case "\x1b[H", "\x1bOH", "\x1b[1~", "g", "<":
		p.scroll(-len(p.lines))
	case "\x1b[F", "\x1bOF", "\x1b[4~", "G", ">":
		p.scroll(len(p.lines))
	}
	return false
}

// keys splits what was read from a terminal into what single keys send.
func keys(typed string) []string {
	var out []string
	for len(typed) > 0 {
		n := 1
		if strings.HasPrefix(typed, "\x1b[") || strings.HasPrefix(typed, "\x1bO") {
			for n = 2; n < len(typed) && (typed[n] < '@' || typed[n] > '~'); n++ {
			}
			n = min(n+1, len(typed))
		}
		out, typed = append(out, typed[:n]), typed[n:]
	}
	return out
}

// visible are the lines to show, the last one about what is hidden.
func (p *page) visible() []string {
	end := min(p.top+p.room(), len(p.lines))
	out := append([]string{}, p.lines[p.top:end]...)
	if p.height < 2 {
		return out
	}
	for len(out) < p.room() {
		out = append(out, "")
	}
	return append(out, cut(p.hidden(end), p.width))
}

func (p *page) hidden(end int) string {
	above, below := p.top, len(p.lines)-end
	switch {
	case above > 0 && below > 0:
		return fmt.Sprintf("%s below, %d above: space, b or arrows scroll; q quits", more(below), above)
	case below > 0:
		return more(below) + " below: space or arrows; q quits"
	case above > 0:
		return more(above) + " above: b or arrows; q quits"
	}
	return "q quits"
}

func more(lines int) string { return plain.Count(lines, "more line") }
