package dashboard

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// maxVersions are listed.
const maxVersions = 50

type versionRow struct {
	api.ConfigInfo
	Link     string // to the moment at which it came into force
	Rollback *button
}

func (d *Dashboard) configurationPage(r *http.Request, _ *frame) (*page, error) {
	now, err := d.client.Config(r.Context())
	if err != nil {
		return nil, err
	}
	versions, err := d.client.Versions(r.Context())
	if err != nil {
		return nil, err
	}
	data := struct {
		*api.Configuration
		Versions []versionRow
	}{Configuration: now}
	for _, v := range versions[:min(len(versions), maxVersions)] {
		number := strconv.FormatInt(v.Version, 10)
		row := versionRow{ConfigInfo: v, Link: link("moment", "version", number)}
		if v.Version != now.Version {
			b := action{Do: "rollback", Version: number}.button()
			row.Rollback = &b
		}
		data.Versions = append(data.Versions, row)
	}
	return &page{Title: "Configuration", Section: "configuration", Template: "configuration", Data: data, Live: true}, nil
}

// editor is the form for one document.
type editor struct {
	action
	Problem     string
	Diagnostics config.Diagnostics
	Conflicts   []config.Conflict
}

// editorAfter gives a refused text back, with the reason first.
func (a action) editorAfter(err error) editor {
	if c, ok := errors.AsType[*conflict](err); ok {
		a.Text, a.Base = c.merged, strconv.FormatInt(c.version, 10)
		return editor{action: a, Problem: c.Error(), Conflicts: c.list}
	}
	e := apiError(err)
	out := editor{action: a, Problem: e.Message}
	for _, severity := range []config.Severity{config.Error, config.Warning} {
		for _, d := range e.Diagnostics {
			if d.Severity == severity {
				out.Diagnostics = append(out.Diagnostics, d)
			}
		}
	}
	return out
}

func (d *Dashboard) editPage(r *http.Request, _ *frame) (*page, error) {
	now, err := d.client.Config(r.Context())
	if err != nil {
		return nil, err
	}
	a := action{Do: "apply", Document: r.FormValue("name"), Opened: r.FormValue("name"), Base: strconv.FormatInt(now.Version, 10)}
	doc, found := now.Set().Document(a.Document)
	if !found && a.Document != "" {
		return nil, &api.Error{Kind: api.NoSuch, Message: "there is no document " + a.Document}
	}
	a.Text = string(doc.Text)
	return editor{action: a}.page(0), nil
}

func (e editor) page(status int) *page {
	title := "New document"
	if e.Opened != "" {
		title = "Edit " + e.Opened
	}
	return &page{Title: title, Section: "configuration", Template: "edit", Data: e, Status: status}
}

// candidate is the whole configuration after an apply or a rollback.
func (a action) candidate(ctx context.Context, c *api.Client) (api.Candidate, error) {
	now, err := c.Config(ctx)
	if err != nil {
		return api.Candidate{}, err
	}
	if a.Do == "rollback" {
		old, err := configurationAt(ctx, c, a.Version)
		if err != nil {
			return api.Candidate{}, err
		}
		return api.Candidate{Base: now.Version, Documents: old.Documents, Comment: api.RollbackComment + a.Version}, nil
	}
	if strings.TrimSpace(a.Text) == "" {
		return api.Candidate{}, &api.Error{Kind: api.Unsafe, Message: "the text is empty. To remove a whole document, use the command line: " +
			program.Line([]string{"crm", "apply", "--force", "--as", a.Document, "/dev/null"})}
	}
	present, exists := now.Set().Document(a.Document)
	if exists && a.Document != a.Opened {
		return api.Candidate{}, &api.Error{Kind: api.Exists, Message: "the document " + a.Document + " already exists: choose another name, or edit the existing document"}
	}
	text, err := a.rebased(ctx, c, now, present)
	if err != nil {
		return api.Candidate{}, err
	}
	set := now.Set()
	if text != withLF(string(present.Text)) {
		set = set.With(config.Document{Name: a.Document, Text: []byte(text)})
	}
	return api.Candidate{Base: now.Version, Documents: api.Documents(set), Comment: a.Comment}, nil
}

// withLF makes texts comparable: browsers send every line end as CRLF.
func withLF(text string) string { return strings.ReplaceAll(text, "\r\n", "\n") }

// rebased is the typed text, merged with what somebody else has committed to the same document
// while it was being edited.
func (a action) rebased(ctx context.Context, c *api.Client, now *api.Configuration, present config.Document) (string, error) {
	if a.Base == strconv.FormatInt(now.Version, 10) {
		return withLF(a.Text), nil
	}
	var was config.Document
	if a.Base != "0" {
		base, err := configurationAt(ctx, c, a.Base)
		if err != nil {
			return "", err
		}
		was, _ = base.Set().Document(a.Document)
	}
	if string(was.Text) == string(present.Text) {
		return withLF(a.Text), nil
	}
	alone := func(text string) config.Set {
		return config.NewSet(config.Document{Name: a.Document, Text: []byte(withLF(text))})
	}
	set, conflicts := config.Rebase(alone(string(was.Text)), alone(a.Text), alone(string(present.Text)))
	merged, _ := set.Document(a.Document)
	if len(conflicts) == 0 {
		return string(merged.Text), nil
	}
	return "", &conflict{merged: string(merged.Text), version: now.Version, list: conflicts, reason: &api.Error{Kind: api.Stale, Message: fmt.Sprintf(
		"%s was changed while you edited it (version %d is by %s). The text below combines that version with those of your edits that do not conflict.", a.Document, now.Version, now.Author)}}
}

// conflict is an edit that can not be merged without its author.
type conflict struct {
	reason  *api.Error
	merged  string // with their text where both have changed an object
	version int64  // that it is based on
	list    []config.Conflict
}

func (c *conflict) Error() string { return c.reason.Message }
func (c *conflict) Unwrap() error { return c.reason }

func configurationAt(ctx context.Context, c *api.Client, number string) (*api.Configuration, error) {
	n, err := version(number)
	if err != nil {
		return nil, err
	}
	return c.Version(ctx, n)
}

// changesOf is what a version changed, with passwords hidden.
func changesOf(ctx context.Context, c *api.Client, n int64) ([]config.Change, error) {
	var decoded [2]*config.Decoded
	for i, v := range []int64{n - 1, n} {
		if v == 0 {
			continue
		}
		text, err := c.Version(ctx, v)
		if err != nil {
			return nil, err
		}
		decoded[i], _ = config.Decode(text.Set(), config.Options{NoLints: true}) // it was in force, so it is valid
	}
	return config.Diff(decoded[0], decoded[1]), nil
}
