package secretive

import "strings"

// Hidden stands in the place of what is not shown.
const Hidden = "(hidden)"

// Command is a command line as a history may keep it:
//
//	set db.password hunter2           set db.password
//	primitive db pgsql passwd=hunter2 primitive db pgsql passwd=(hidden)
func Command(words []string) string {
	out := make([]string, 0, len(words))
	for i, word := range words {
		name, value, assigned := strings.Cut(word, "=")
		switch {
		case assigned && (Name(name) || Value(value)):
			out = append(out, name+"="+Hidden)
		case Value(word), i > 0 && words[i-1] != "--" && !Value(words[i-1]) && len(named(words[i-1]+" "+word)) > 0: // as in "--password x"
			out = append(out, Hidden)
		case i > 0 && words[i-1] == "set" && Name(word[strings.LastIndexByte(word, '.')+1:]),
			i > 1 && words[i-2] == "set" && words[i-1] == "--": // pcs passes any value on in this way
			return strings.Join(append(out, word), " ") // the rest is the value
		default:
			out = append(out, word)
		}
	}
	return strings.Join(out, " ")
}

// Remark is Command for a text that tells of one, such as an older entry of a
// history.
func Remark(text string) string { return Command(strings.Split(text, " ")) }
