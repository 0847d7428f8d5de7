// Package paste undoes what terminals, guides and word processors do to a text: prompts, the
// output of commands, typographic quotes and dashes.
//
// Every line keeps its number, and every change gives a remark.
package paste
