package callback

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// pcsVersion is the version of pcs whose manual page says what is answered here.
const pcsVersion = "0.11.5"

// pcsCall is one command line of pcs.
type pcsCall struct {
	*call
	command string   // "resource enable"
	words   []string // what follows it, without the options
	options map[string]string
}

// pcsCommand is one command of pcs. Its syntax is its help, and names the options that it takes.
type pcsCommand struct {
	syntax      string
	least, most int // words; most < 0 is without limit
	do          func(*pcsCall, context.Context) error
}

// pcs is pcs(8), for what is typed daily. Every error has the exit code 1.
func pcs(ctx context.Context, c *call) error {
	p := &pcsCall{call: c, options: map[string]string{}}
	err := p.answer(ctx)
	var done exited
	switch {
	case err == nil:
		return nil
	case errors.As(err, &done) && strings.HasPrefix(p.command, "resource debug-"):
		return err // the agent's code
	case !errors.As(err, &done):
		fmt.Fprintf(c.errs, "Error: %s\n", plain.Text(err.Error()))
	}
	return exited(1)
}

func (p *pcsCall) answer(ctx context.Context) error {
	words, err := p.split()
	switch {
	case err != nil:
		return err
	case p.has("version"):
		p.line(pcsVersion)
		return nil
	case len(words) > 0 && words[0] == "help":
		return p.help(words[1:])
	case len(words) == 0 || p.has("help"):
		return p.help(words)
	}
	command, err := p.find(words)
	if err != nil {
		return err
	}
	if err := p.check(command); err != nil {
		return err
	}
	if p.options["output-format"] == "json" {
		return p.printJSON(ctx)
	}
	p.comment = "pcs " + p.command
	return command.do(p, ctx)
}

func (p *pcsCall) has(option string) bool {
	_, ok := p.options[option]
	return ok
}

// split takes the options out of the command line.
func (p *pcsCall) split() (words []string, err error) {
	for args := p.args; len(args) > 0; args = args[1:] {
		name, value, joined := strings.Cut(strings.TrimLeft(args[0], "-"), "=")
		switch {
		case args[0] == "--":
			return append(words, args[1:]...), nil
		case args[0] == "-h":
			p.options["help"] = ""
		case strings.HasPrefix(args[0], "-f"):
			return nil, usage("-f is not supported: 'crm configure load update SCRIPT' applies a script of pcs commands as one change")
		case !strings.HasPrefix(args[0], "-"):
			words = append(words, args[0])
		case !joined && len(args) > 1 && slices.Contains([]string{"group", "before", "after", "output-format"}, name):
			p.options[name], args = args[1], args[1:]
		default:
			p.options[name] = value
		}
	}
	return words, nil
}

// find is the command with the longest name that the words begin with. A command that has
// subcommands takes no other word, so that a mistyped one is not read as a name.
func (p *pcsCall) find(words []string) (pcsCommand, error) {
	all := pcsCommands()
	for n := min(3, len(words)); n > 0; n-- {
		name := strings.Join(words[:n], " ")
		if command, ok := all[name]; ok && (n == len(words) || command.most != 0) {
			p.command, p.words = name, words[n:]
			return command, nil
		}
		if instead := pcsReplaced[name]; instead != "" {
			return pcsCommand{}, usage("'pcs " + name + "' is not supported: " + instead)
		}
		if _, ok := all[name]; ok {
			break
		}
	}
	typed := strings.Join(words[:min(2, len(words))], " ")
	if _, ok := all[typed]; ok {
		typed = strings.Join(words[:min(3, len(words))], " ")
	}
	hint := "see 'pcs --help' for the supported commands, and 'crm --help' for the rest"
	if near := nearest.Name(typed, slices.Sorted(maps.Keys(all))); near != "" && nearest.Distance(typed, near) <= 2 {
		hint = "did you mean 'pcs " + near + "'?"
	}
	return pcsCommand{}, usage(fmt.Sprintf("there is no command 'pcs %s': %s", secretive.Remark(typed), hint))
}

// check refuses words and options that the command does not take, and reads those that all share.
func (p *pcsCall) check(command pcsCommand) error {
	written := strings.TrimSpace("pcs " + p.command + " " + command.syntax)
	if len(p.words) < command.least || command.most >= 0 && len(p.words) > command.most {
		return usage("usage: " + written)
	}
	if format, ok := p.options["output-format"]; ok && format != "text" && (format != "json" || pcsJSON[p.command] == nil) {
		return usage("this command prints only text: for JSON, use 'crm -o json status' or 'crm export -o json'")
	}
	taken := append(strings.FieldsFunc(command.syntax, func(r rune) bool { return strings.ContainsRune(" []|=", r) }), "--force", "--yes", "--output-format")
	for _, name := range slices.Sorted(maps.Keys(p.options)) {
		if !slices.Contains(taken, "--"+name) {
			return usage("--" + name + " is not supported; usage: " + written)
		}
	}
	p.yes = p.has("force") || p.has("yes")
	if limit, ok := p.options["wait"]; ok {
		if _, err := strconv.Atoi(limit); err == nil {
			limit += "s"
		}
		if p.wait = "--wait"; limit != "" && limit != "0s" {
			p.wait += "=" + limit
		}
	}
	return p.refuseOtherCIB()
}

// help lists the commands that begin with the words.
func (p *pcsCall) help(words []string) error {
	all := pcsCommands()
	names := slices.Sorted(maps.Keys(all))
	for n := len(words); ; n-- {
		prefix := strings.Join(words[:n], " ")
		if instead := pcsReplaced[prefix]; instead != "" {
			p.line("'pcs %s' is not supported: %s", prefix, instead)
			return nil
		}
		if fitting := kept(names, func(name string) bool { return strings.HasPrefix(name, prefix) }); len(fitting) > 0 {
			names = fitting
			break
		}
	}
	p.line("Usage: pcs COMMAND…\n\n%s\nHoldfast provides this command; see 'crm --help' for everything else.\n\nCommands:", p.about)
	for _, name := range names {
		p.line("  %s", strings.TrimSpace("pcs "+name+" "+all[name].syntax))
	}
	return nil
}

// values takes the words NAME=VALUE with these names out of the words; any other name is refused.
func (p *pcsCall) values(names ...string) (map[string]string, error) {
	found := map[string]string{}
	var rest []string
	for _, word := range p.words {
		name, value, ok := strings.Cut(word, "=")
		switch {
		case !ok:
			rest = append(rest, word)
		case !slices.Contains(names, name):
			return nil, usage(fmt.Sprintf("'pcs %s' does not accept %s=; it accepts only %s=", p.command, name, strings.Join(names, "= and ")))
		default:
			found[name] = value
		}
	}
	p.words = rest
	return found, nil
}
