package delivery

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/atomicfile"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filetree"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// site is a managed directory on a node.
type site struct {
	testing.TB
	node Node
	spec file.Spec
}

func newSite(t testing.TB) *site {
	return &site{t, Node{StateDir: t.TempDir()}, file.Spec{Path: t.TempDir() + "/srv/site", Directory: true}}
}

// configure takes words of the form NAME=CONTENT.
func (s *site) configure(files string) {
	s.spec.Entries = lists.Map(strings.Fields(files), func(word string) file.Entry {
		name, content, _ := strings.Cut(word, "=")
		return file.Entry{Name: name, Content: []byte(content), Mode: 0o644}
	})
}

func (s *site) sync(permit file.Permit, turn uint64) error {
	p := &Pass{Node: s.node}
	p.Files, p.Turn = []file.Wanted{{Spec: s.spec, Permit: permit}}, turn
	<-p.Start(s.Context())
	return p.outcomes[s.spec.Path].Err
}

func (s *site) install(files string) error {
	s.configure(files)
	return s.sync(file.Any, 0)
}

func (s *site) write(name, content string) {
	s.must(atomicfile.Write(s.spec.Path+"/"+name, strings.NewReader(content), 0o644, ""))
}

func (s *site) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func (s *site) expect(dir, want string) {
	s.Helper()
	entries, err := filetree.Entries(dir)
	s.must(err)
	if got := strings.Join(lists.Map(entries, func(e file.Entry) string { return e.Name + "=" + string(e.Content) }), " "); got != want {
		s.Fatalf("%s has %q, want %q", dir, got, want)
	}
}

func TestOnlyPurgeDeletesForeignFiles(t *testing.T) {
	s := newSite(t)
	s.write("a", "1")
	s.write("own", "x")
	s.must(s.install("a=1")) // adopts the file without writing it
	s.must(s.install("b=1 c=1"))
	s.expect(s.spec.Path, "b=1 c=1 own=x")
	if s.write("b", "edited"); !errors.Is(s.sync(file.Any, 0), file.ErrChanged) {
		t.Error("the manual change is not reported")
	}
	s.spec.Purge, s.spec.Entries = true, nil
	if trial := s.node.Try(t.Context(), []file.Spec{s.spec}, file.Facts{})[s.spec.Path]; !slices.Equal(trial.Deleted, []string{"b", "own"}) {
		t.Errorf("the trial reports %+v", trial)
	}
	s.must(s.install(""))
	s.expect(s.spec.Path, "")
	s.expect(s.node.ReplacedPath(s.spec.Path), "b=edited own=x")
}

func TestARejectedDirectoryIsRestored(t *testing.T) {
	const before, after = "a=1 b/c/d=1 e=1 f=1", "a/x=2 b=2 e=2 g/h=2"
	s := newSite(t)
	s.must(s.install(before))
	s.configure(after)
	s.must(s.sync(file.OnTrial, 7))
	s.expect(s.spec.Path, after)
	s.must(s.sync(file.Nothing, 0))
	s.expect(s.spec.Path, before)
	s.must(s.install("z=3")) // needs the restored manifest
	s.expect(s.spec.Path, "z=3")
}

func TestLinksInAManagedDirectoryAreNotFollowed(t *testing.T) {
	s, outside := newSite(t), t.TempDir()
	s.must(s.install("sub/a=1"))
	s.must(cmp.Or(os.Rename(s.spec.Path+"/sub", outside+"/sub"), os.Symlink(outside+"/sub", s.spec.Path+"/sub")))
	for _, files := range []string{"sub/a=2", "other=2"} {
		if s.install(files) == nil {
			t.Errorf("%s was installed", files)
		}
		s.expect(outside, "sub/a=1")
	}
}

func TestChecksSeeTheFutureDirectory(t *testing.T) {
	enter, leave := stagedView(nil)
	if leave(); enter == nil {
		t.Skip("needs permission to create a mount namespace")
	}
	s := newSite(t)
	s.spec.Check = "cd " + s.spec.Path + " && grep good sub/a"
	s.must(s.install("old=1 sub/a=good"))
	s.write("own/b", "x")
	s.spec.Check += " && grep x own/b && test ! -e old"
	if s.install("sub/a=bad") == nil {
		t.Error("a bad file has passed")
	}
	s.expect(s.spec.Path, "old=1 own/b=x sub/a=good")
	s.must(s.install("sub/a=good2"))
	s.expect(s.spec.Path, "own/b=x sub/a=good2")
}

// Allocations stand in for time, which a busy machine would distort.
func TestTheCostOfADirectoryIsLinear(t *testing.T) {
	cost := func(count int) float64 {
		source := t.TempDir()
		for i := range count {
			if err := os.WriteFile(fmt.Sprintf("%s/%d.conf", source, i), []byte("listen 80;\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		s := newSite(t)
		doc, err := config.AttachSources(config.Document{Name: "a.hcl", Text: fmt.Appendf(nil, `file %q { source = "site" }`, s.spec.Path)}, func(string) (config.Attachment, error) {
			entries, err := filetree.Entries(source)
			return config.Attachment{Directory: true, Entries: entries}, err
		})
		dec, diags := config.Decode(config.NewSet(doc), config.Options{NoLints: true})
		s.must(cmp.Or(err, diags.Err()))
		s.spec = dec.Files[0].Spec
		s.must(s.sync(file.Any, 0))
		runtime.ReadMemStats(&after)
		if installed, _ := os.ReadDir(s.spec.Path); len(installed) != count {
			t.Fatalf("%d of %d files were installed", len(installed), count)
		}
		return float64(after.Mallocs - before.Mallocs)
	}
	ratio := cost(1000) / cost(100)
	if t.Logf("ratio: %.1f", ratio); ratio > 12 {
		t.Error("1,000 files cost more than 12 times as much as 100")
	}
}
