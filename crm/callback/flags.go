package callback

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// insteadKey is the annotation of a flag that is refused: what replaces it.
const insteadKey = "instead"

// declare adds a flag that is written "long", "long s", or with "=" at the end if it takes a value.
func (c *call) declare(spec, help string) *pflag.Flag {
	names, valued := strings.CutSuffix(spec, "=")
	long, short, _ := strings.Cut(names, " ")
	if valued {
		c.flags.StringP(long, short, "", help)
	} else {
		c.flags.BoolP(long, short, false, help)
	}
	return c.flags.Lookup(long)
}

// needless adds flags that only ask for the default behaviour.
func (c *call) needless(why string, specs ...string) {
	for _, spec := range specs {
		c.declare(spec, "not needed: "+why)
	}
}

// replaced adds flags that parse refuses, with what to do instead.
func (c *call) replaced(instead string, specs ...string) {
	for _, spec := range specs {
		c.declare(spec, "not supported: "+instead).Annotations = map[string][]string{insteadKey: {instead}}
	}
}

// parse reads a command line that consists of flags alone.
func (c *call) parse() error {
	if err := c.parseFlags(); err != nil {
		return err
	}
	return c.refuseWords()
}

func (c *call) refuseWords() error {
	if c.flags.NArg() > 0 && !c.byAgent() {
		return usage(fmt.Sprintf("unexpected argument %q (see: %s --help)", secretive.Remark(c.flags.Arg(0)), c.name))
	}
	return nil
}

// parseFlags reads the flags; each of Pacemaker's commands has those that are added here.
func (c *call) parseFlags() error {
	f := c.flags
	version := f.BoolP("version", "$", false, "print the Pacemaker version that these commands emulate")
	if f.Lookup("verbose") == nil && f.ShorthandLookup("V") == nil {
		f.CountP("verbose", "V", "not needed: there is no debugging output")
	}
	format := "text"
	if f.Lookup("output-as") == nil {
		f.StringVar(&format, "output-as", format, "only text is supported; use crm_mon or cibadmin for XML, and 'crm -o json' for JSON")
	}
	f.Usage = c.help
	if err := f.Parse(c.args); errors.Is(err, pflag.ErrHelp) {
		return err
	} else if err != nil {
		if slices.ContainsFunc(c.args, func(arg string) bool { return arg == "-?" || strings.HasPrefix(arg, "--help-") }) {
			c.help()
			return pflag.ErrHelp
		}
		return usage(fmt.Sprintf("%v (see: %s --help)", err, c.name))
	}
	if *version {
		fmt.Fprintf(c.out, "Pacemaker %s\nAnswered by Holdfast\n", standsFor)
		return pflag.ErrHelp
	}
	if format != "text" {
		return usage("--output-as=" + format + " is not supported: use crm_mon or cibadmin for XML, and 'crm -o json' for JSON")
	}
	var refusal error
	f.Visit(func(flag *pflag.Flag) {
		if instead := flag.Annotations[insteadKey]; instead != nil && refusal == nil {
			refusal = usage("--" + flag.Name + " is not supported: " + instead[0])
		}
	})
	return cmp.Or(refusal, c.refuseOtherCIB())
}

// refuseOtherCIB stops a script that means to work on a file. Going on would change the
// running cluster instead. Agents set CIB_file to a fresh copy of the cluster's own CIB before
// they call crm_mon, so the cluster's status is the right answer for them.
func (c *call) refuseOtherCIB() error {
	for _, name := range []string{"CIB_file", "CIB_shadow", "CIB_server"} {
		if c.env(name) != "" && !c.byAgent() {
			return usage(name + " is set, but only the local cluster is supported: use 'crm simulate --cib FILE' or 'crm import FILE' to read a CIB")
		}
	}
	return nil
}

// oneOf is the one flag among names that was given, or "".
func (c *call) oneOf(names ...string) (string, error) {
	given := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !c.flags.Changed(name) })
	if len(given) > 1 {
		return "", usage("--" + given[0] + " and --" + given[1] + " are mutually exclusive")
	}
	return strings.Join(given, ""), nil
}

func (c *call) help() {
	fmt.Fprintf(c.out, "Usage: %s [OPTION…]\n\n%s\nHoldfast provides this command.\n\nOptions:\n%s", c.name, c.about, c.flags.FlagUsages())
}
