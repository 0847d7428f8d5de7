package importer

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crmtext"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/paste"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/pcs"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/script"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

var (
	// lowLevel are Pacemaker's own tools that can change a configuration.
	lowLevel = []string{"cibadmin", "crm_attribute", "crm_resource", "crm_standby", "crm_ticket", "crm_shadow"}

	// wrappers run the command that follows them, with its words unchanged.
	wrappers = []string{"sudo", "doas", "command", "exec", "env", "nice", "nohup", "timeout"}

	// embedded matches a configuring command among the arguments of another command.
	embedded = model.Pattern(`(?m)(^|[\s/])(\? .*\b((resource|stonith|constraint|property) \S+ \S|configure \S)|primitive \S+ \S)`)

	// embeddedCall matches pcs or crm there, with its words.
	embeddedCall = model.Pattern(`(?:^|[\s/'"(;&|` + "`" + `])(pcs|crm)[ \t]+([^\n;&|)]*)`)

	shells     = []string{"sh", "bash", "dash", "ksh", "zsh"}
	scriptFile = model.Pattern(`^\.\.?/|\.(sh|bash)$`)
)

func (in *reader) readScript(file, text string) error {
	changes := 0
	text = in.mended(file, text, paste.Script, paste.Punctuation)
	_, err := script.Read(in.cluster, file, text, in.variables, func(c script.Command) (bool, error) {
		changed, err := in.command(c)
		if changed {
			changes++
		}
		return changed, err
	})
	if err == nil && changes == 0 {
		return fmt.Errorf("%s: the script runs no pcs or crm command that configures a cluster; commands run through ssh or from other files are not imported", file)
	}
	return err
}

// command takes one command of a script. Those of other programs are skipped.
func (in *reader) command(c script.Command) (changed bool, err error) {
	words := unwrapped(c.Words)
	switch program := path.Base(words[0]); {
	case program == "pcs":
		if err := in.crmsh.Resolve(); err != nil {
			return false, err
		}
		return in.pcs.Command(words[1:])
	case program == "crm":
		return in.crm(words[1:], c)
	case slices.Contains([]string{"op", "meta", "params"}, program), strings.HasPrefix(words[0], "--"), strings.Contains(words[0], "="):
		return false, fmt.Errorf("%q is not a command: is a backslash missing at the end of the line before?", secretive.Remark(words[0]))
	case slices.Contains(lowLevel, program):
		in.cluster.Remark("", program+" is not translated; if it changes the configuration, import the cluster's CIB instead:", "cibadmin --query | crm import -")
	case program != "echo" && program != "printf" && configures(strings.Join(words, " ")+"\n"+c.Input):
		if program == "?" {
			return false, c.Unknown
		}
		in.cluster.Remark("", "the configuration commands given to "+program+" are left out: put them on lines of their own", "")
	case program == "." || program == "source":
		in.cluster.Remark("", "the commands and variables in the file sourced here are left out; to import them, replace this line with the file's contents", "")
	case program == "?":
		in.cluster.Remark("", "cannot determine which command this line runs, so the line is left out", "")
	case runsScript(words, c.InputLine > 0):
		in.cluster.Remark("", "the script that is run here is left out; if it configures the cluster, import it too:", "crm import "+in.cluster.At.File+" FILE")
	}
	return false, nil
}

// configures reports whether the arguments or the input of another program have a command that changes a cluster.
func configures(text string) bool {
	return embedded().MatchString(text) || slices.ContainsFunc(embeddedCall().FindAllStringSubmatch(text, -1), func(m []string) bool {
		words := strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(m[2]))
		if m[1] == "pcs" {
			return pcs.Changes(words)
		}
		return crmtext.Changes(words)
	})
}

// runsScript reports whether a command runs another shell script, from a file or a pipe, here or on another machine.
func runsScript(words []string, hasText bool) bool {
	if program := path.Base(words[0]); program == "ssh" || program == "su" {
		words = strings.Fields(strings.Join(words[1:], " "))
		return slices.ContainsFunc(words, func(word string) bool {
			return scriptFile().MatchString(word) || slices.Contains(shells, word) && !hasText
		})
	}
	return scriptFile().MatchString(words[0]) || slices.Contains(shells, path.Base(words[0])) && !hasText && (!slices.Contains(words, "-c") || slices.Contains(words, "?"))
}

// crm takes a call of crmsh: one command, or a here-document of them.
func (in *reader) crm(w model.Words, c script.Command) (changed bool, err error) {
	for strings.HasPrefix(w.Peek(), "-") {
		switch flag := w.Next(); {
		case flag == "-f" && w.Peek() != "-":
			w = model.Words{"load", "update", w.Peek()}
		case slices.Contains([]string{"-c", "-D", "-o", "-f"}, flag):
			w.Next()
		}
	}
	before := in.crmsh.Changes
	switch {
	case c.InputLine > 0:
		err = cmp.Or(c.Unknown, in.crmsh.Read(c.Input, policy.Pos{File: in.cluster.At.File, Line: c.InputLine}))
	case !w.More() || len(w) == 1 && w.At("configure"):
		in.cluster.Remark("", "crm reads its commands from a file or pipe here, and they are left out; import them too:", "crm import "+in.cluster.At.File+" FILE")
	case len(w) <= 2 && strings.Contains(w[len(w)-1], " "): // the whole command in quotes
		err = in.crmsh.Read(strings.Join(w, " "), in.cluster.At)
	default:
		err = in.crmsh.Command(w)
	}
	return in.crmsh.Changes > before, err
}

// unwrapped drops sudo and its like from a command, with their options, variables
// and time limits.
func unwrapped(words []string) []string {
	if !slices.Contains(wrappers, path.Base(words[0])) || words[0] == "command" && slices.Index(words, "-v") == 1 {
		return words
	}
	for i := 1; i < len(words); i++ {
		switch word := words[i]; {
		case word == "-u" || word == "-g":
			i++
		case !slices.Contains(wrappers, word) && strings.IndexAny(word, "-0123456789") != 0 && !strings.Contains(word, "="):
			return words[i:]
		}
	}
	return words
}
