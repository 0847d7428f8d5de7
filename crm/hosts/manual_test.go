package hosts_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// played lists the sections that have a transcript, with the test that plays each. A section ends at the next heading.
var played = []struct{ page, heading, test string }{
	{"install.md", "Installing", "TestTheFirstCluster"},
	{"lab.md", "Labs", "TestTheDocumentedSession"},
	{"lab.md", "Two sites", "TestTheManualInALab"},
	{"platforms.md", "Routed networks", "TestRoutedAddress"},
	{"drills.md", "Drills", "TestDrillPasses"},
	{"concepts.md", "Concepts", "TestTheManualInALab"},
	{"configuration.md", "Configuration", "TestTheManualInALab"},
	{"fencing.md", "Fencing", "TestTheManualInALab"},
	{"postgresql.md", "Setup", "TestPostgresIsSetUpOnOneNode"},
	{"postgresql.md", "Restoring a backup", "TestPostgresIsRestoredToATime"},
	{"postgresql.md", "Major upgrades", "TestPostgresFeedsConsumersAcrossAnUpgrade"},
	{"patroni.md", "Moving from Patroni", "TestPostgresIsAdoptedFromPatroni"},
	{"patroni.md", "Returning to Patroni", "TestPostgresIsAdoptedFromPatroni"},
	{"sentinel.md", "Moving from Sentinel", "TestRedisIsAdoptedFromSentinel"},
	{"sentinel.md", "Returning to Sentinel", "TestRedisIsAdoptedFromSentinel"},
	{"two-sites.md", "Setup", "TestTheManualInALab"},
	{"two-sites.md", "Switchover", "TestTheManualInALab"},
	{"two-sites.md", "Takeover", "TestTheManualInALab"},
	{"two-sites.md", "Drills", "TestTheManualInALab"},
	{"mysql.md", "MySQL", "TestMySQL"},
	{"mariadb.md", "MariaDB", "TestMariaDB"},
	{"galera.md", "MariaDB with Galera", "TestGalera"},
	{"redis.md", "Redis and Valkey", "TestRedis"},
	{"floating-addresses.md", "Addresses without fencing or quorum", "TestTheAddressTemplateAdoptsARunningService"},
	{"proxies.md", "Setup", "TestProxies"},
	{"proxies.md", "Changing the configuration", "TestProxies"},
	{"load-balancing.md", "Load balancing", "TestTheManualInALab"},
	{"nfs.md", "The kernel's NFS server", "TestStorageNFS"},
	{"nfs.md", "nfs-ganesha", "TestNFS"},
	{"containers.md", "Containers", "TestContainer"},
	{"virtual-machines.md", "Setup", "TestVirtualMachine"},
	{"kubernetes.md", "Setup", "TestKubernetes"},
	{"tickets.md", "Moving a service to another site", "TestTheManualInALab"},
	{"jobs.md", "A nightly dump", "TestPostgres"},
	{"jobs.md", "Queues for applications", "TestJobs"},
	{"coordination.md", "Coordination", "TestRecipes"},
	{"coordination.md", "Run a command under a lock", "TestRecipes"},
	{"coordination.md", "From the shell", "TestRecipes"},
	{"coordination.md", "Configuration that reaches every machine", "TestRecipes"},
	{"coordination.md", "A list of live members", "TestRecipes"},
	{"coordination.md", "A leader", "TestRecipes"},
	{"coordination.md", "A queue", "TestRecipes"},
	{"coordination.md", "A barrier", "TestRecipes"},
	{"etcd-clients.md", "Connecting and monitoring etcd clients", "TestTheManualInALab"},
	{"etcd-clients.md", "Certificates from the cluster", "TestTheManualInALab"},
	{"etcd-access.md", "Users and passwords for etcd clients", "TestTheManualInALab"},
	{"etcd-access.md", "If the root password is lost", "TestTheManualInALab"},
}

// unplayed lists the sections whose transcript no test plays, with the reason.
var unplayed = []struct{ page, heading, reason string }{
	{"install.md", "Create the cluster", "the commands contain a placeholder; every test of this package forms its cluster with them"},
	{"two-sites.md", "One cluster in two rooms", "the commands contain a placeholder; the tests of the witness join it with them"},
	{"lab.md", "Virtual machines", "it needs virtual machines; TestStackSurvivesFaults applies the same file and causes the same panic"},
	{"galera.md", "All nodes failed and one does not return", "the sequence numbers decide which node continues, and differ in each run"},
	{"coordination.md", "Moving from etcd, and backups", "it needs an etcd with those keys; kvimport.txtar in crm/cli imports from a real one"},
	{"coordination.md", "Names", "it needs a running database"},
}

// TestEveryTranscriptIsPlayed checks both lists against the getting-started pages and the service pages.
func TestEveryTranscriptIsPlayed(t *testing.T) {
	listed := map[[2]string]bool{}
	for _, row := range played {
		listed[[2]string{row.page, row.heading}] = true
		if !strings.Contains(testsBeside(t, row.test), row.page+`"`) {
			t.Errorf("%s does not exist, or its package does not read %s", row.test, row.page)
		}
	}
	for _, row := range unplayed {
		listed[[2]string{row.page, row.heading}] = true
	}
	for _, page := range pagesWithPlayedTranscripts(t) {
		for _, s := range readSections(t, page) {
			if len(s.transcripts) == 0 {
				continue
			}
			key := [2]string{page, s.heading}
			if !listed[key] {
				t.Errorf("no test plays the transcript under %q in docs/%s: play it, and add it to the list 'played'", s.heading, page)
			}
			delete(listed, key)
		}
	}
	for key := range listed {
		t.Errorf("docs/%s has no transcript under %q", key[0], key[1])
	}
}

// pagesWithPlayedTranscripts returns the pages of two parts of the manual's index, and the introductory concepts.
func pagesWithPlayedTranscripts(t *testing.T) []string {
	pages := []string{"concepts.md", "configuration.md", "fencing.md"}
	index := readFile(t, "../../docs/README.md")
	for _, part := range []string{"Getting started", "Services"} {
		_, table, found := strings.Cut(index, "\n## "+part+"\n")
		if !found {
			t.Fatalf("the manual's index has no part %q", part)
		}
		table, _, _ = strings.Cut(table, "\n## ")
		for _, link := range regexp.MustCompile(`\]\(([\w-]+\.md)\)`).FindAllStringSubmatch(table, -1) {
			pages = append(pages, link[1])
		}
	}
	slices.Sort(pages)
	return slices.Compact(pages)
}

// testsBeside returns the text of the test files in the package that declares a test, without this file.
func testsBeside(t *testing.T, test string) string {
	for _, dir := range []string{".", "../internal/lab", "../internal/lab/vmtest", "../../packaging"} {
		paths, _ := filepath.Glob(dir + "/*_test.go")
		var text strings.Builder
		for _, path := range paths {
			if path != "manual_test.go" {
				text.WriteString(readFile(t, path))
			}
		}
		if strings.Contains(text.String(), "\nfunc "+test+"(") {
			return text.String()
		}
	}
	return ""
}

func readFile(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// section holds the code blocks between two headings of a page.
type section struct {
	heading     string
	hcl         []string
	scripts     []string // the blocks in the language sh
	transcripts []string // the blocks in the language console, and indented blocks that begin with a prompt
}

var (
	// pagePart matches a fenced block, an indented transcript or a heading.
	pagePart = regexp.MustCompile("(?m)^```(\\w*)\n((?s:.*?))^```|\n\n(    (?:\\w+\\d)?# .*\n(?:    .*\n)*)|^#+ (.*)")
	indent   = regexp.MustCompile(`(?m)^    `)
)

func readSections(t testing.TB, page string) (all []*section) {
	t.Helper()
	current := &section{}
	for _, m := range pagePart.FindAllStringSubmatch(readFile(t, "../../docs/"+page), -1) {
		switch language, fenced, indented, heading := m[1], m[2], m[3], m[4]; {
		case heading != "":
			current = &section{heading: heading}
			all = append(all, current)
		case indented != "":
			current.transcripts = append(current.transcripts, indent.ReplaceAllString(indented, ""))
		case language == "console":
			current.transcripts = append(current.transcripts, fenced)
		case language == "hcl":
			current.hcl = append(current.hcl, fenced)
		case language == "sh":
			current.scripts = append(current.scripts, fenced)
		}
	}
	return all
}

// readSection returns a section after some edits, which are pairs of old and new text. They adapt the addresses
// and names of an example to the test, or put "…" where the cluster has a choice.
func readSection(t testing.TB, page, heading string, edits ...string) *section {
	t.Helper()
	all := readSections(t, page)
	i := slices.IndexFunc(all, func(s *section) bool { return s.heading == heading })
	if i < 0 {
		t.Fatalf("docs/%s has no heading %q", page, heading)
	}
	edit := strings.NewReplacer(edits...)
	for _, blocks := range [][]string{all[i].hcl, all[i].scripts, all[i].transcripts} {
		for j := range blocks {
			blocks[j] = edit.Replace(blocks[j])
		}
	}
	return all[i]
}

var (
	// prompts rewrites the prompts of the manual for readTranscript. A prompt without a host is that of the
	// lab's machine for 'crm lab', and otherwise that of n1.
	prompts = strings.NewReplacer("\n# crm lab ", "\n"+labMachine+"# crm lab ", "\n# ", "\nn1# ", "\ndb1$ ", "\nclient# ", "\\\n", "")
	// confirmed matches the commands that a reader confirms at a question.
	confirmed = regexp.MustCompile(`(^|; )crm (-F|apply|db|drill|resource) `)
	// operations matches the lines that report finished operations. Unrelated operations may finish between them.
	operations = regexp.MustCompile(`(?m)(^  \w+ \S+ on \S+  ok .*\n)+`)
	// measured matches the durations, times and serial numbers in an output. Whole seconds are usually settings.
	measured = regexp.MustCompile(`\b(\d+ms|\d+\.\d+s|\d{4}-\d\d-\d\d \d\d:\d\d(:\d\d)?|[0-9a-f]{12})\b`)
)

// commands returns the section's transcripts without the installation of packages, which the hosts already have.
// A command must succeed unless the page shows an error. If the page shows no output, any output is accepted.
func (s *section) commands() (list []typed) {
	for _, l := range readTranscript(prompts.Replace("\n" + strings.Join(s.transcripts, ""))) {
		if strings.Contains(l.command, "apt-get install") {
			continue
		}
		l.command = confirmed.ReplaceAllString(l.command, "${1}crm -y $2 ")
		l.mustSucceed = !strings.Contains(l.prints, "Error: ")
		l.prints = operations.ReplaceAllStringFunc(l.prints, func(lines string) string {
			return anyOutput + strings.ReplaceAll(lines, "\n", "\n"+anyOutput)
		})
		if l.prints = measured.ReplaceAllString(l.prints, "…"); l.prints == "" {
			l.prints = anyOutput
		}
		list = append(list, l)
	}
	return list
}

// follow plays the transcripts of a section. The edits are those of readSection.
func (c *cluster) follow(page, heading string, edits ...string) {
	c.t.Helper()
	c.play(readSection(c.t, page, heading, edits...).commands())
}
