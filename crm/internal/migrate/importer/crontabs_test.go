package importer

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crontab"
)

func TestCrontabsKeepTheirMeaning(t *testing.T) {
	host := fstest.MapFS{
		"etc/debian_version":              {},
		"etc/environment":                 {Data: []byte("export REGION=\"north\"\n")},
		"etc/default/locale":              {Data: []byte("LANG=de_DE.UTF-8\n")},
		"etc/security/limits.d/shop.conf": {Data: []byte("shop soft nofile 9000\nother soft nproc 5\n")},
		"etc/localtime":                   {Data: []byte("rules")},
		"usr/share/zoneinfo/Asia/Tokyo":   {Data: []byte("rules")},
	}
	const daily = "0 5 * * * shop "
	for _, c := range [][]string{ // dialect, file, text, and what the result has or, after "!", lacks
		{"", "shop", daily + "/bin/x", `"REGION" = "north"`, "de_DE", "nofile 9000", "!nproc", "Asia/Tokyo"},
		{"", "shop", "REGION=south\n" + daily + "/bin/x", "south", "!north"},
		{"", "shop~", daily + "/bin/x", "is skipped", `!job "x"`},
		{"", "shop.dpkg-old", daily + "/bin/x", "is skipped", `!job "x"`},
		{"cronie", "shop.rpmsave", daily + "/bin/x", "is skipped", `!job "x"`},
		{"cronie", "shop.cron", daily + "/bin/x", `job "x"`},
		{"", "shop", daily + "/bin/x &> /dev/null", `background = "wait"`, "2>&1"},
		{"", "shop", daily + "curl host/?a=1&b=2", `background = "wait"`},
		{"", "shop", daily + "echo 'a & b' 2>&1 && x", "!background"},
		{"", "shop", "SHELL=/bin/bash\n" + daily + "/bin/x &> /dev/null", "!background"},
		{"", "shop", daily + `echo 'a\\b'`, `'a\\b'`, "--cron debian"},
		{"cronie", "shop", daily + `echo 'a\\b'`, `'a\\\\b'`, "--cron cronie"},
		{"", "shop", "CRON_TZ=Europe/Paris\n" + daily + "x", "ignores CRON_TZ", "!Paris"},
		{"cronie", "shop", daily + "-n /bin/x", `command = "/bin/x"`, "option -n"},
		{"", "shop", "*/90 * * * * shop x", `"*/60 * * * *"`, "exceeds the field's range"},
		{"", "shop", "0 0 12 * * ? shop /bin/x", `schedule = "0 0 12 * * ?"`, `command = "/bin/x"`, "Quartz"},
		{"", "shop", "0 0 12 ? * MON-FRI 2040 shop /bin/x", `schedule = "0 0 12 ? * MON-FRI 2040"`, `user = "shop"`},
		{"", "shop", "0 0 12 * * * shop /bin/x", "needs ? for either day or weekday"},
	} {
		r, err := Import([]File{{c[1], []byte(c[2] + "\n")}}, Options{Crontab: crontab.Options{Dialect: c[0], Host: host, Dir: "/etc/cron.d"}})
		got := fmt.Sprint(err)
		if err == nil && !r.Invalid {
			got = strings.Join(strings.Fields(fmt.Sprint(r.Remarks, string(r.Text))), " ")
		}
		for _, want := range c[3:] {
			if text, absent := strings.CutPrefix(want, "!"); strings.Contains(got, text) == absent {
				t.Errorf("%q: want %s in: %s", c[:3], want, got)
			}
		}
	}
}

func TestHostTimeZone(t *testing.T) {
	link := &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte("../usr/share/zoneinfo/Asia/Tokyo")}
	if r, err := crontab.NewReader(crontab.Options{Host: fstest.MapFS{"etc/localtime": link}}, nil); err != nil || r.Timezone != "Asia/Tokyo" {
		t.Errorf("a link gives %q, %v", r.Timezone, err)
	}
	if _, err := crontab.NewReader(crontab.Options{Host: fstest.MapFS{"etc/localtime": {Data: []byte("unknown")}}}, nil); err == nil {
		t.Error("an unknown zone is accepted")
	}
}

func similarEntries(n int) []File {
	var text []byte
	for i := range n {
		text = fmt.Appendf(text, "0 5 * * * /usr/bin/curl site%d\n", i)
	}
	return []File{{"f", text}}
}

func TestCrontabImportGrowsLinearly(t *testing.T) {
	cost := func(n int) float64 {
		files := similarEntries(n)
		return testing.AllocsPerRun(1, func() {
			if _, err := Import(files, Options{}); (err != nil) != (n > 1000) {
				t.Errorf("%d entries: error %v", n, err)
			}
		})
	}
	if small, large, refused := cost(100), cost(1000), cost(10_000); large > 12*small || refused > large {
		t.Errorf("allocations: %v for 100 entries, %v for 1,000, %v to refuse 10,000", small, large, refused)
	}
}
