package importer

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/script"
	"github.com/holdfast-ha/holdfast/policy"
)

// maxOpen limits the open variables of an import. Each costs one more reading of the files.
const maxOpen = 32

// openVariable is a value that a script takes from outside, and that nobody has given.
type openVariable struct {
	name    string
	missing error // says where it is used first, and how to give it
}

// inHCL is the name of its variable block. $1 is arg1.
func inHCL(name string) string {
	if name[0] >= '0' && name[0] <= '9' {
		return "arg" + name
	}
	return name
}

// withVariables repeats an import that has failed with err, with a placeholder for each missing
// variable. If these end up only in the values of parameters, they become HCL variables.
// Anywhere else the translation would depend on the value, so that variable is asked for.
func withVariables(files []File, opt Options, err error) (*Result, error) {
	var open []openVariable
	var r *Result
	given := map[string]string{}
	maps.Copy(given, opt.Variables)
	opt.Variables = given
	for err != nil {
		name := script.Missing(err)
		if name == "" && script.Placeholders().MatchString(err.Error()) {
			return nil, blame(open, err.Error())
		}
		if _, tried := given[name]; tried || name == "" || len(open) == maxOpen {
			return nil, err
		}
		open, given[name] = append(open, openVariable{name, err}), script.Placeholder(name)
		r, err = importPacemaker(files, opt)
	}
	if err := onlyInParameters(r, open); err != nil {
		return nil, err
	}
	return declared(r, open)
}

// blame is the error of the variable whose placeholder is in a text, or else of the last one.
func blame(open []openVariable, text string) error {
	i := slices.IndexFunc(open, func(v openVariable) bool { return strings.Contains(text, script.Placeholder(v.name)) })
	if i < 0 {
		i = len(open) - 1
	}
	return open[i].missing
}

// onlyInParameters fails for a variable that is in a remark, or in anything but a parameter.
func onlyInParameters(r *Result, open []openVariable) error {
	said := fmt.Sprint(r.Remarks, r.Findings)
	if r.Invalid || r.Altered || script.Placeholders().MatchString(said) {
		return blame(open, said)
	}
	values := parameterValues(slices.Concat(r.Decoded.Policy.Templates, r.Decoded.Policy.Resources))
	for _, v := range open {
		placeholder := script.Placeholder(v.name)
		if n := strings.Count(values, placeholder); n == 0 || n != bytes.Count(r.Text, []byte(placeholder)) {
			return v.missing
		}
	}
	return nil
}

// parameterValues joins the values that only an agent reads. Holdfast itself reads the
// parameters of its own agents, and those of a fence device that begin with pcmk_.
func parameterValues(resources []policy.Resource) string {
	var values strings.Builder
	for r := range static.All(resources) {
		if r.Class != "ocf" && !strings.HasPrefix(r.Type, "fence_") {
			continue
		}
		for _, p := range static.Written(r.Params) {
			if !strings.HasPrefix(p.Name, "pcmk_") {
				values.WriteString(p.Value + "\n")
			}
		}
	}
	return values.String()
}

var onlyVariable = model.Pattern(`(?m)= "\$\{(var\.\w+)\}"$`)

// declared turns the placeholders into references to variable blocks. In Decoded, each
// variable has its reference as its value.
func declared(r *Result, open []openVariable) (*Result, error) {
	var blocks []byte
	placeholders, references := map[string]string{}, map[string]string{}
	for _, v := range open {
		name := inHCL(v.name)
		placeholders[name], references[name] = script.Placeholder(v.name), "${var."+name+"}"
		r.Text = bytes.ReplaceAll(r.Text, []byte(placeholders[name]), []byte(references[name]))
		blocks = fmt.Appendf(blocks, "variable %q {\n  type = string\n}\n\n", name)
		r.Remarks = append(r.Remarks, Remark{
			Pos: model.PosOf(v.missing), Object: "$" + v.name,
			Text:  "this value cannot be determined from the script, so it becomes a variable; give the variable a default, or run:",
			Write: "crm apply --var " + name + "=VALUE FILE",
		})
	}
	r.Text, r.Remarks = append(blocks, onlyVariable().ReplaceAll(r.Text, []byte("= $1"))...), sorted(r.Remarks)
	set := config.NewSet(config.Document{Name: documentName, Text: r.Text})
	again, found := config.Decode(set, config.Options{NoLints: true, Variables: placeholders})
	if found.HasErrors() || !reflect.DeepEqual(config.Canonical(again.Policy), config.Canonical(r.Decoded.Policy)) {
		return nil, open[0].missing // as after a dollar sign, where the reference would be text
	}
	r.Decoded, _ = config.Decode(set, config.Options{NoLints: true, Variables: references})
	return r, nil
}
