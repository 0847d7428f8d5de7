// Package screen shows a text that changes on a whole terminal, as top(1) does.
//
//	s, err := screen.Open(os.Stdin, os.Stdout)
//	defer s.Close()
//	s.Show(text) // again whenever there is news
//	<-s.Done()   // somebody pressed q or Ctrl-C
//
// Lines are broken between words. What does not fit is said in the last line, and
// can be scrolled to with the keys of less(1). The text keeps its place when it or the
// terminal's size changes. Whatever was on the terminal before is there again at the end.
package screen
