package paste

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	dashes    = "\u2010\u2011\u2012\u2013\u2014\u2212"
	invisible = "\u00ad\u200b\u2060\ufeff"
	spaces    = "\u00a0\u2002\u2003\u2007\u2009\u202f\u3000"

	// asciiQuoted is a text in plain quotes. A quote after "=" opens the next value, and closes none.
	asciiQuoted = `"(?:[^"\n]*[^"\n=])?"|'(?:[^'\n]*[^'\n=])?'`
)

var (
	oddSpace    = model.Pattern(asciiQuoted + `|[` + spaces + invisible + `]`)
	oddQuotes   = model.Pattern(asciiQuoted + `|["“”„″«][^"“”„″]*["“”″»]|\B['‘’‚′][^'‘’′]*['‘’′]\B`)
	dashInside  = model.Pattern(asciiQuoted + `|[\w=][` + dashes + `]\w`)
	dashInFront = model.Pattern(`(^|\s)(-?[` + dashes + `][-` + dashes + `]?)(\w+)`)
	negative    = model.Pattern(`^(?i:\d+|inf|infinity)$`)
)

// Spaces replaces no-break spaces by plain ones, and drops invisible characters. What is in quotes stays.
func Spaces(file, text string) (string, []model.Remark) {
	return eachLine(file, text, "no-break spaces and invisible characters are read as plain spaces, or dropped", func(line string) string {
		return oddSpace().ReplaceAllStringFunc(line, func(found string) string {
			switch {
			case strings.Contains(invisible, found):
				return ""
			case strings.Contains(spaces, found):
				return " "
			}
			return found
		})
	})
}

// Punctuation replaces typographic quotes and dashes by what was typed. Comments stay.
func Punctuation(file, text string) (string, []model.Remark) {
	return eachLine(file, text, "typographic quotes and dashes are read as plain ones", func(line string) string {
		if strings.IndexAny(strings.TrimSpace(line), "#!") == 0 {
			return line
		}
		line = oddQuotes().ReplaceAllStringFunc(line, plainQuotes)
		line = dashInside().ReplaceAllStringFunc(line, func(found string) string {
			if strings.IndexAny(found, `"'`) == 0 {
				return found
			}
			return found[:1] + "-" + found[len(found)-1:]
		})
		return dashInFront().ReplaceAllStringFunc(line, plainFlag)
	})
}

func plainQuotes(found string) string {
	first, from := utf8.DecodeRuneInString(found)
	_, to := utf8.DecodeLastRuneInString(found)
	quote := `"`
	if strings.ContainsRune("'‘’‚′", first) {
		quote = "'"
	}
	return quote + found[from:len(found)-to] + quote
}

// plainFlag restores the hyphens before a word. Blogs make one dash of a flag's two hyphens, and also of a minus.
func plainFlag(found string) string {
	m := dashInFront().FindStringSubmatch(found)
	long := utf8.RuneCountInString(m[2]) > 1 || strings.ContainsAny(m[2], "\u2013\u2014") && len(m[3]) > 1 && !negative().MatchString(m[3])
	if long {
		return m[1] + "--" + m[3]
	}
	return m[1] + "-" + m[3]
}

// eachLine mends the lines that are not ASCII, and makes one remark for all that change.
func eachLine(file, text, what string, mend func(string) string) (string, []model.Remark) {
	var changed []int
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if utf8.RuneCountInString(line) == len(line) {
			continue
		}
		if lines[i] = mend(line); lines[i] != line {
			changed = append(changed, i+1)
		}
	}
	if changed == nil {
		return text, nil
	}
	if len(changed) > 1 {
		what += ", here and in " + lineList(changed[1:])
	}
	return strings.Join(lines, "\n"), []model.Remark{remarkAt(file, changed[0], what)}
}

func remarkAt(file string, line int, text string) model.Remark {
	return model.Remark{Pos: policy.Pos{File: file, Line: line}, Text: text}
}

// lineList names ascending line numbers, as in "lines 2, 5-9 and 12 more".
func lineList(numbers []int) string {
	if len(numbers) == 1 {
		return fmt.Sprint("line ", numbers[0])
	}
	var ranges []string
	for len(numbers) > 0 && len(ranges) < 6 {
		n := 1
		for n < len(numbers) && numbers[n] == numbers[0]+n {
			n++
		}
		text := fmt.Sprint(numbers[0])
		if n > 1 {
			text += fmt.Sprint("-", numbers[n-1])
		}
		ranges, numbers = append(ranges, text), numbers[n:]
	}
	text := "lines " + strings.Join(ranges, ", ")
	if len(numbers) > 0 {
		text += fmt.Sprintf(" and %d more", len(numbers))
	}
	return text
}
