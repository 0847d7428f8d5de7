// Package screen displays continuously updated text in a full-screen terminal view, like top(1).
//
//	s, err := screen.Open(os.Stdin, os.Stdout)
//	defer s.Close()
//	s.Show(text) // call again for each update
//	<-s.Done()   // somebody pressed q or Ctrl-C
//
// Lines wrap at word boundaries. If the text does not fit, the last line says so, and the keys of less(1)
// scroll it. The scroll position survives updates and resizing. Closing the screen restores the terminal's
// previous contents.
package screen
