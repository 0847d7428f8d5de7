// Dist stages the files from which nfpm builds the deb and rpm packages: systemd units, manual page and
// completions, and a description of each package. 'make dist' runs it from the root of the repository.
//
//	go run ./packaging/dist -version v1.2.0 -time 1767225600 -arch amd64 -to /tmp/stage
package main

import (
	"bytes"
	"compress/gzip"
	"embed"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"
	"time"

	"github.com/holdfast-ha/holdfast/crm/callback"
	"github.com/holdfast-ha/holdfast/crm/cli"
	"github.com/holdfast-ha/holdfast/packaging"
)

//go:embed templates
var templates embed.FS

// release is what the templates are filled with.
type release struct {
	Version, Arch, Stage, Maintainer string
	Time                             time.Time
	Tools                            []string
}

func main() {
	r := release{Tools: callback.Tools()}
	flag.StringVar(&cli.Version, "version", cli.Version, "the version, as 'git describe' prints it")
	flag.StringVar(&r.Arch, "arch", "amd64", "the binary's GOARCH")
	flag.StringVar(&r.Stage, "to", "stage", "the output directory")
	flag.StringVar(&r.Maintainer, "maintainer", "", "NAME <ADDRESS> of the package maintainer")
	seconds := flag.Int64("time", time.Now().Unix(), "the time of the commit, in Unix seconds")
	flag.Parse()
	r.Time = time.Unix(*seconds, 0).UTC()
	r.Version = packageVersion(cli.Version, r.Time)
	if err := r.stage(); err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1)
	}
}

var described = regexp.MustCompile(`^v?(\d+\.\d+\.\d+)(?:-([a-z]+[.\d]*))??(?:-(\d+)-(g[0-9a-f]+))?(-dirty)?$`)

// packageVersion turns the output of 'git describe' into a version that dpkg and rpm sort in the order
// of the commits. Without a tag it is below the first release's.
func packageVersion(describe string, committed time.Time) string {
	m := described.FindStringSubmatch(describe)
	if m == nil {
		return "0.1.0~git" + committed.Format("20060102150405") + "." + strings.Trim(regexp.MustCompile(`[^0-9A-Za-z]+`).ReplaceAllString(describe, "."), ".")
	}
	version := m[1]
	if m[2] != "" {
		version += "~" + m[2]
	}
	if m[3] != "" {
		version += "+" + m[3] + "." + m[4]
	}
	return version + strings.Replace(m[5], "-", "+", 1)
}

func (r release) stage() error {
	files := map[string][]byte{}
	for _, unit := range []string{packaging.Node, packaging.Witness} {
		files[unit] = []byte(packaging.Unit(unit, packaging.Program))
	}
	for name, command := range map[string]string{"crm.8.gz": "man", "crm.bash": "completion bash", "_crm": "completion zsh", "crm.fish": "completion fish"} {
		var out bytes.Buffer
		if code := cli.Main(strings.Fields("crm "+command), nil, &out, os.Stderr); code != 0 {
			return fmt.Errorf("crm %s: exit code %d", command, code)
		}
		files[name] = out.Bytes()
	}
	files["crm.8.gz"] = bytes.Replace(files["crm.8.gz"], []byte(".TH CRM 8 "), []byte(".TH CRM 8holdfast "), 1) // as it is installed
	all, err := template.ParseFS(templates, "templates/*")
	if err != nil {
		return err
	}
	for name, source := range map[string]string{"holdfast.yaml": "holdfast.yaml", "holdfast-tools.yaml": "holdfast-tools.yaml", "copyright": "copyright", "changelog.gz": "changelog"} {
		var out bytes.Buffer
		if err := all.ExecuteTemplate(&out, source, r); err != nil {
			return err
		}
		files[name] = out.Bytes()
	}
	return write(r.Stage, files)
}

// write compresses the files whose names end in .gz.
func write(dir string, files map[string][]byte) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for name, text := range files {
		if strings.HasSuffix(name, ".gz") {
			var out bytes.Buffer
			z, _ := gzip.NewWriterLevel(&out, gzip.BestCompression) // the level is valid, and a buffer does not fail
			_, _ = z.Write(text)
			_ = z.Close()
			text = out.Bytes()
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}
