package program

import (
	"errors"
	"slices"
	"strings"
)

// Words splits a command line as a shell would, without anything that a shell
// would do with the words afterwards: no variables, patterns or pipes.
func Words(line string) ([]string, error) {
	var out []string
	var word strings.Builder
	inWord := false
	quote := rune(0)
	escaped := false
	for _, r := range line {
		switch {
		case r == 0:
			return nil, errors.New("the value contains a NUL character")
		case escaped:
			if quote == '"' && r != '"' && r != '\\' {
				word.WriteRune('\\')
			}
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			escaped, inWord = true, true
		case quote != 0:
			if r == quote {
				quote = 0
			} else {
				word.WriteRune(r)
			}
		case r == '\'' || r == '"':
			quote, inWord = r, true
		case r == ' ' || r == '\t' || r == '\n' || r == '\r':
			if inWord {
				out = append(out, word.String())
				word.Reset()
				inWord = false
			}
		default:
			word.WriteRune(r)
			inWord = true
		}
	}
	switch {
	case escaped:
		return nil, errors.New("the value ends with an unescaped backslash")
	case quote != 0:
		return nil, errors.New("a quote " + string(quote) + " is not closed")
	}
	if inWord {
		out = append(out, word.String())
	}
	return out, nil
}

// Variables reads [Words] of the form NAME=VALUE. The last one of a name counts.
func Variables(line string) (map[string]string, error) {
	words, err := Words(line)
	variables := map[string]string{}
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		variables[name] = value
	}
	return variables, err
}

// ShellOperator is the first of some [Words] that was probably meant for a shell, or "".
func ShellOperator(words []string) string {
	for _, w := range words {
		if slices.Contains([]string{"|", "||", "&", "&&", ">", ">>", "2>", "&>", "2>&1"}, w) {
			return w
		}
		for _, redirection := range []string{">/", ">>/", "2>/", "&>/"} {
			if strings.HasPrefix(w, redirection) && !strings.Contains(w, " ") {
				return w
			}
		}
	}
	return ""
}

// Line is the command line that a shell, or [Words], splits into exactly these words.
func Line(words []string) string {
	out := make([]string, len(words))
	for i, word := range words {
		if out[i] = word; word == "" || strings.ContainsFunc(word, needsQuotes) {
			out[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(out, " ")
}

func needsQuotes(r rune) bool {
	return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("_-+=./:,@%", r))
}
