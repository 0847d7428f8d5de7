package cli

import (
	"bytes"
	"fmt"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
)

// TestMentionsExist checks that every command, flag, file and Markdown link named in the
// documentation, the examples, help and error texts, and comments exists.
func TestMentionsExist(t *testing.T) {
	for _, problem := range brokenMentions(t, os.DirFS("../..")) {
		t.Error(problem)
	}
}

func TestBrokenMentionsAreFound(t *testing.T) {
	file := func(lines ...string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(strings.Join(lines, "\n"))} }
	got := brokenMentions(t, fstest.MapFS{
		"docs/a.md": file(
			"# A node's `keys`",
			"`crm -o json node fence n1 --off`, `crm lab exec n1 -- ls -l`, [up](#a-nodes-keys), lib/a.go, and crm is fine.",
			"`crm stauts`",
			"    crm -o json node fence n1 --of | jq -r .",
			"[gone](b.md) [renamed](a.md#keys)",
			"    crm lab exec n1 -- crm apply a.hcl -Z",
		),
		"lib/a.go": file(
			"package lib // see lib/b.go, lib/sub, c.go and a.go",
			`const hint = "run 'crm node remove %s'"`,
			"// Wrapped: 'crm cluster",
			"// destroy'.",
		),
	})
	want := []string{
		`docs/a.md:3: crm has no command "stauts"`,
		"docs/a.md:4: crm node fence has no flag --of",
		"docs/a.md:6: crm apply has no flag -Z",
		"docs/a.md:5: the link b.md leads nowhere",
		"docs/a.md:5: docs/a.md has no heading #keys",
		"lib/a.go:1: there is no lib/b.go",
		"lib/a.go:1: there is no lib/sub",
		"lib/a.go:1: there is no c.go",
		`lib/a.go:2: crm node has no command "remove"`,
		`lib/a.go:3: crm cluster has no command "destroy"`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// passage is text that people read: a whole page, a run of comments or a string literal.
type passage struct {
	file string
	line int
	text string
}

// mentionChecker compares passages with the command tree and the files of a repository.
type mentionChecker struct {
	repo     fs.FS
	root     *cobra.Command
	suffixes map[string]bool // all paths, also without their leading directories
	problems []string
}

func brokenMentions(t *testing.T, repo fs.FS) []string {
	t.Helper()
	c := mentionChecker{repo: repo, root: newRoot(testApp()), suffixes: map[string]bool{}}
	c.root.InitDefaultHelpCmd()
	everyCommand(c.root, (*cobra.Command).InitDefaultHelpFlag)
	var passages []passage
	err := fs.WalkDir(repo, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && (name == "bin" || name != "." && name != ".ci" && name[0] == '.') {
			return fs.SkipDir
		}
		for rest := name; rest != ""; _, rest, _ = strings.Cut(rest, "/") {
			c.suffixes[rest] = true
		}
		if !entry.Type().IsRegular() || !proseFile.MatchString(name) || strings.Contains(name, "testdata/") {
			return nil
		}
		text, err := fs.ReadFile(repo, name)
		passages = append(passages, passagesOf(name, text)...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range passages {
		c.checkCommands(p)
		c.checkFiles(p)
		if path.Ext(p.file) == ".md" {
			c.checkLinks(p)
		}
	}
	return c.problems
}

var proseFile = regexp.MustCompile(`\.(go|md|hcl)$|^Makefile$|^packaging/|^bench/sizes$`)

// passagesOf leaves out the string literals of tests, which are often wrong on purpose, and map keys,
// which is how the commands that only crmsh has are listed.
func passagesOf(name string, text []byte) []passage {
	if path.Ext(name) != ".go" {
		return []passage{{name, 1, string(text)}}
	}
	var list []passage
	var s scanner.Scanner
	file := token.NewFileSet().AddFile(name, -1, len(text))
	s.Init(file, text, nil, scanner.ScanComments)
	for previous := token.ILLEGAL; previous != token.EOF; {
		pos, kind, literal := s.Scan()
		switch {
		case kind == token.COMMENT && previous == token.COMMENT:
			list[len(list)-1].text += "\n" + literal[2:]
		case kind == token.COMMENT:
			list = append(list, passage{name, file.Line(pos), literal[2:]})
		case kind == token.STRING && !strings.HasSuffix(name, "_test.go"):
			isKey := bytes.HasPrefix(text[file.Offset(pos)+len(literal):], []byte(":"))
			if value, err := strconv.Unquote(literal); err == nil && !isKey && strings.Contains(value, " ") {
				list = append(list, passage{name, file.Line(pos), value})
			}
		}
		previous = kind
	}
	return list
}

func (c *mentionChecker) report(p passage, offset int, problem string) {
	c.problems = append(c.problems, fmt.Sprintf("%s:%d: %s", p.file, p.line+strings.Count(p.text[:offset], "\n"), problem))
}

var (
	commandStart = regexp.MustCompile(`crm `)
	commandEnd   = regexp.MustCompile("['\"`\n;()]|  | [|#>&]| -- | crm |[.,:]( |\n|$)")
	commandName  = regexp.MustCompile(`^[a-z][a-z_-]*$`)
	flagMention  = regexp.MustCompile(`^\[?(--[a-z][a-z-]*|-[a-zA-Z])`)
	shellPrompt  = regexp.MustCompile(`(^\s{2,}|^\t|[#$|:] |-- |sudo )$`)
)

func (c *mentionChecker) checkCommands(p passage) {
	for _, at := range commandStart.FindAllStringIndex(p.text, -1) {
		before, line := p.text[strings.LastIndexByte(p.text[:at[0]], '\n')+1:at[0]], p.text[at[1]:]
		last := before[max(0, len(before)-1):]
		quoted := strings.ContainsAny(last, "'\"`")
		if quoted { // it may continue on the next line
			line, _, _ = strings.Cut(line, last)
			line = strings.Join(strings.Fields(line), " ")
		} else if strings.Trim(last, " \t(") != "" { // the end of a path or of another word
			continue
		}
		words := strings.Fields(commandEnd.Split(line, 2)[0])
		if problem := c.commandProblem(words, quoted || shellPrompt.MatchString(before)); problem != "" {
			c.report(p, at[0], problem)
		}
	}
}

// commandProblem follows the words after the program's name through the command tree. Unless
// they are marked as code, an unknown first word is taken for the rest of a sentence.
func (c *mentionChecker) commandProblem(words []string, isCode bool) string {
	cmd := c.root
	for i := 0; i < len(words); i++ {
		if m := flagMention.FindStringSubmatch(words[i]); m != nil {
			flag := cmd.Flag(strings.TrimPrefix(m[1], "--"))
			if len(m[1]) == 2 {
				flag = cmd.Flags().ShorthandLookup(m[1][1:])
			}
			if flag == nil {
				return fmt.Sprintf("%s has no flag %s", cmd.CommandPath(), m[1])
			}
			if flag.NoOptDefVal == "" && words[i] == m[0] {
				i++ // its value
			}
			continue
		}
		if !cmd.HasSubCommands() || cmd.Name() == "lock" {
			continue // an argument
		}
		sub := slices.IndexFunc(cmd.Commands(), func(s *cobra.Command) bool { return s.Name() == words[i] || s.HasAlias(words[i]) })
		if sub < 0 {
			if !commandName.MatchString(words[i]) || cmd == c.root && !isCode { // a placeholder, or prose
				return ""
			}
			return fmt.Sprintf("%s has no command %q", cmd.CommandPath(), words[i])
		}
		cmd = cmd.Commands()[sub]
	}
	return ""
}

var (
	pathLike   = regexp.MustCompile(`[\w./*{}%…-]+`)
	notOurPath = regexp.MustCompile(`[*{}%…]|\.\.|NAME|PACKAGE|^[_./]|^\w+\.(com|org|io)/`) // a pattern, a system path or another module
	goSelector = regexp.MustCompile(`\.[A-Z].*`)
)

// checkFiles checks the names of Go and Markdown files, and every path that begins with a
// top-level directory of the repository.
func (c *mentionChecker) checkFiles(p passage) {
	for _, at := range pathLike.FindAllStringIndex(p.text, -1) {
		name := strings.TrimRight(strings.TrimPrefix(p.text[at[0]:at[1]], "./"), "./")
		if !strings.ContainsAny(name, "./") || notOurPath.MatchString(name) || strings.HasSuffix(p.text[:at[0]], "](") {
			continue
		}
		top, _, nested := strings.Cut(name, "/")
		ours := path.Ext(name) == ".go" || path.Ext(name) == ".md" || nested && c.suffixes[top] && c.exists(top)
		if ours && !c.suffixes[goSelector.ReplaceAllString(name, "")] {
			c.report(p, at[0], "there is no "+name)
		}
	}
}

func (c *mentionChecker) exists(name string) bool {
	_, err := fs.Stat(c.repo, name)
	return err == nil
}

var (
	localLink       = regexp.MustCompile(`\]\(([^\s():#]*)(?:#([^\s()]+))?\)`)
	markdownHeading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor     = regexp.MustCompile(`[^\w -]`)
)

func (c *mentionChecker) checkLinks(p passage) {
	for _, at := range localLink.FindAllStringIndex(p.text, -1) {
		m := localLink.FindStringSubmatch(p.text[at[0]:at[1]])
		target, anchor := p.file, m[2]
		if m[1] != "" {
			target = path.Join(path.Dir(p.file), m[1])
		}
		if !c.exists(target) {
			c.report(p, at[0], "the link "+m[1]+" leads nowhere")
		} else if anchor != "" && !c.hasAnchor(target, anchor) {
			c.report(p, at[0], target+" has no heading #"+anchor)
		}
	}
}

func (c *mentionChecker) hasAnchor(page, anchor string) bool {
	text, err := fs.ReadFile(c.repo, page)
	return err == nil && slices.ContainsFunc(markdownHeading.FindAllStringSubmatch(string(text), -1), func(m []string) bool {
		return strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-") == anchor
	})
}
