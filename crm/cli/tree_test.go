package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// everyCommand visits the whole tree.
func everyCommand(cmd *cobra.Command, visit func(*cobra.Command)) {
	visit(cmd)
	for _, c := range cmd.Commands() {
		everyCommand(c, visit)
	}
}

func testApp() *console.App {
	var out, errs strings.Builder
	return console.NewApp(strings.NewReader(""), &out, &errs)
}

func TestEveryCommandHasHelpAndAnExample(t *testing.T) {
	everyCommand(newRoot(testApp()), func(c *cobra.Command) {
		path := c.CommandPath()
		if c.Name() == "help" {
			return
		}
		if c.Short == "" || strings.HasSuffix(c.Short, ".") {
			t.Errorf("%s: the short help %q is empty or a sentence", path, c.Short)
		}
		if len(c.Short) > 76 {
			t.Errorf("%s: the short help is longer than a line", path)
		}
		for line := range strings.Lines(c.Long) {
			if len([]rune(line)) > 200 {
				t.Errorf("%s: a line of the help is %d characters long", path, len([]rune(line)))
			}
		}
		if c.HasSubCommands() && c.Name() != "history" {
			return
		}
		if !strings.Contains(c.Example, c.Name()) {
			t.Errorf("%s: the example %q does not show it", path, c.Example)
		}
	})
}

func TestEveryCommandIsInTheManual(t *testing.T) {
	root := newRoot(testApp())
	page := manual(root)
	everyCommand(root, func(c *cobra.Command) {
		if c == root || c.Hidden || c.Name() == "help" || c.HasSubCommands() {
			return
		}
		if !strings.Contains(page, `\fB`+roff(c.CommandPath())) {
			t.Errorf("the manual lacks %s", c.CommandPath())
		}
	})
}

func TestFlagsAreDescribed(t *testing.T) {
	everyCommand(newRoot(testApp()), func(c *cobra.Command) {
		for line := range strings.Lines(c.LocalFlags().FlagUsages()) {
			if fields := strings.Fields(line); len(fields) < 3 {
				t.Errorf("%s: %q says too little", c.CommandPath(), strings.TrimSpace(line))
			}
		}
	})
}

// TestCommandsAreFoundByTheirNames: a line that begins with a command gets that
// one, with the same help as in the whole tree.
func TestCommandsAreFoundByTheirNames(t *testing.T) {
	all := newRoot(testApp())
	var commands []command
	for _, task := range tasks() {
		commands = append(commands, task.commands...)
	}
	if len(all.Commands()) != len(commands) {
		t.Errorf("%d commands have %d names", len(all.Commands()), len(commands))
	}
	for _, c := range commands {
		alone := rootFor(testApp(), []string{c.name}).Commands()
		if len(alone) != 1 || alone[0].Name() != c.name {
			t.Errorf("crm %s gives %d commands, not the one of that name", c.name, len(alone))
			continue
		}
		whole, _, err := all.Find([]string{c.name})
		if err != nil || whole.UsageString() != alone[0].UsageString() {
			t.Errorf("crm %s looks different alone: %v", c.name, err)
		}
	}
}

func TestHelpGroupsCommandsByTask(t *testing.T) {
	_, help, _ := run("--help")
	if !regexp.MustCompile(`\nOperate:\n(  .*\n)*  resource `).MatchString(help) || strings.Contains(help, "Additional Commands") {
		t.Errorf("a command is not in its group:\n%s", help)
	}
}
