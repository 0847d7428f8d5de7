package dashboard

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"embed"
	"hash/fnv"
	"html/template"
	"io"
	"mime"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/codes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

//go:embed templates assets
var files embed.FS

// templates are parsed for the first page, not at the start of every command.
var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"link": link, "line": line, "plural": plain.Count, "join": strings.Join, "explain": explain, "size": bytesize.About, "runTone": runTone,
		"took":  func(ms int64) string { return timeline.Seconds(time.Duration(ms) * time.Millisecond) },
		"iso":   func(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") },
		"clock": func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") },
	}).ParseFS(files, "templates/*.html"))
})

// explain returns the meaning and remedy of a code. They are empty if the code is unknown.
func explain(code finding.Code) finding.Explanation {
	x, _ := codes.Explain(code)
	return x
}

// line is a message of the API for a page. Nothing can be forced from here, so it says where that can.
func line(text string) string {
	return strings.ReplaceAll(plain.OneLine(text), "(-F ", "(in a shell, -F ")
}

// contentPolicy lets a page load its own assets, and talk to other nodes and clusters.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self' https:; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

func protect(h http.Header) {
	h.Set("Content-Security-Policy", contentPolicy)
	h.Set("X-Frame-Options", "DENY")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
}

// markup renders one template. The result is safe to put into another one.
func markup(name string, data any) (template.HTML, error) {
	var b strings.Builder
	err := templates().ExecuteTemplate(&b, name, data)
	return template.HTML(plain.Page(b.String())), err
}

// sendPage puts a page into the layout.
func sendPage(w http.ResponseWriter, r *http.Request, p *page, now *frame, rights api.Rights) error {
	body, err := markup(p.Template, p.Data)
	if err != nil {
		http.Error(w, "This page could not be rendered. See the daemon's log for the reason.", http.StatusInternalServerError)
		return err
	}
	send(w, r, cmp.Or(p.Status, http.StatusOK), "layout", struct {
		*page
		Body   template.HTML
		Now    *frame
		Rights api.Rights
	}{p, body, now, rights})
	return nil
}

func send(w http.ResponseWriter, r *http.Request, status int, name string, data any) {
	text, err := markup(name, data)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	sendBody(w, r, status, strings.NewReader(string(text)))
}

// sendBody compresses, which is safe because no page holds a token.
func sendBody(w http.ResponseWriter, r *http.Request, status int, body io.Reader) {
	w.Header().Add("Vary", "Accept-Encoding")
	out := io.Writer(w)
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
		z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
		defer z.Close()
		out = z
	}
	w.WriteHeader(status)
	_, _ = io.Copy(out, body) // the browser may be gone
}

func serveAsset(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	data, err := files.ReadFile("assets/" + name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	tag := `W/"` + digest(string(data)) + `"`
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("ETag", tag)
	if r.Header.Get("If-None-Match") == tag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	w.Header().Set("Content-Type", mime.TypeByExtension(path.Ext(name)))
	sendBody(w, r, http.StatusOK, bytes.NewReader(data))
}

// digest tells texts apart. It is no protection against somebody who wants two to be alike.
func digest(text string) string {
	h := fnv.New64a()
	_, _ = io.WriteString(h, text) // a hash does not fail
	return strconv.FormatUint(h.Sum64(), 36)
}

// link is the address of a page with pairs of parameters. Empty values are left out.
func link(name string, pairs ...string) string {
	q := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			q.Add(pairs[i], pairs[i+1])
		}
	}
	return strings.TrimSuffix("/ui/"+name+"?"+q.Encode(), "?")
}
