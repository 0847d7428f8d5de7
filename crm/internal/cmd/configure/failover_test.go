package configure

import (
	"bytes"
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/examples"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// failoverTests names, for each template, a test that fails it over under a real client. The files are below crm.
var failoverTests = map[string]struct{ file, test string }{
	"address":               {"hosts/acceptance_addresstemplate_test.go", "TestTheAddressTemplateAdoptsARunningService"},
	"bgp":                   {"hosts/acceptance_bgp_test.go", "TestRoutedAddress"},
	"cluster":               {"internal/lab/templates_test.go", "TestTemplatesFailOver"},
	"container":             {"hosts/acceptance_container_test.go", "TestContainer"},
	"demo":                  {"internal/lab/templates_test.go", "TestTemplatesFailOver"},
	"disks":                 {"internal/lab/vmtest/iscsi_test.go", "TestStorageISCSI"},
	"drbd":                  {"internal/lab/vmtest/drbd_test.go", "TestStorageDRBD"},
	"galera":                {"hosts/acceptance_galera_test.go", "TestGalera"},
	"haproxy":               {"hosts/acceptance_proxies_test.go", "TestProxies"},
	"lab":                   {"internal/lab/docs_test.go", "TestTheDocumentedSession"},
	"lab-vm":                {"internal/lab/vmtest/stack_test.go", "TestStackSurvivesFaults"},
	"load-balancer":         {"internal/lab/templates_test.go", "TestTemplatesFailOver"},
	"lvm":                   {"internal/lab/vmtest/lvm_test.go", "TestStorageLVM"},
	"mariadb-replica":       {"hosts/acceptance_mariadb_test.go", "TestMariaDB"},
	"mariadb-two-primaries": {"hosts/acceptance_primaries_test.go", "TestTwoPrimaries"},
	"mysql-replica":         {"hosts/acceptance_mysql_test.go", "TestMySQL"},
	"mysql-two-primaries":   {"hosts/acceptance_mysql_test.go", "TestMySQLTakesOverTwoPrimaries"},
	"nfs":                   {"internal/lab/vmtest/nfs_test.go", "TestStorageNFS"},
	"nfs-ganesha":           {"hosts/acceptance_nfs_test.go", "TestNFS"},
	"nginx":                 {"hosts/acceptance_proxies_test.go", "TestProxies"},
	"postgres":              {"internal/lab/templates_test.go", "TestTemplatesFailOver"},
	"postgres-replica":      {"hosts/acceptance_postgres_test.go", "TestPostgres"},
	"redis":                 {"hosts/acceptance_redis_test.go", "TestRedis"},
	"site":                  {"internal/lab/tutorial_test.go", "TestTheSiteTutorial"},
	"vm":                    {"hosts/acceptance_vm_test.go", "TestVirtualMachine"},
	"web":                   {"internal/lab/templates_test.go", "TestTemplatesFailOver"},
}

func TestEveryTemplateHasAFailoverTest(t *testing.T) {
	all := templates()
	if len(failoverTests) > len(all) {
		t.Error("failoverTests lists a template that does not exist")
	}
	for _, x := range all {
		row, listed := failoverTests[x.Name]
		source, err := os.ReadFile(filepath.Join(testenv.Root(t), "crm", row.file))
		switch {
		case !listed:
			t.Errorf("template %s has no failover test: write one, and add it to failoverTests", x.Name)
		case err != nil:
			t.Errorf("template %s: %v", x.Name, err)
		case !bytes.Contains(source, []byte("\nfunc "+row.test+"(")):
			t.Errorf("template %s: %s has no %s", x.Name, row.file, row.test)
		case !usesTemplate(source, x):
			t.Errorf("template %s: %s does not use it", x.Name, row.file)
		}
	}
}

var examplePath = regexp.MustCompile(`examples/(\S+\.hcl)`)

// usesTemplate reports whether Go source has a string literal with the template's name, the path of its file,
// or a page of the manual that creates it.
func usesTemplate(source []byte, x template) bool {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
		if literal == strconv.Quote(x.Name) {
			return true
		}
		if page, _ := strconv.Unquote(literal); strings.HasSuffix(page, ".md") {
			if text, _ := os.ReadFile("../../../../docs/" + page); bytes.Contains(text, []byte("# crm new "+x.Name+" ")) {
				return true
			}
		}
		if m := examplePath.FindStringSubmatch(literal); m != nil {
			if text, _ := examples.Files.ReadFile(m[1]); bytes.Equal(text, x.text) {
				return true
			}
		}
	}
	return false
}
