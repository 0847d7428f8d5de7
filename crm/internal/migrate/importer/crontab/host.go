package crontab

import (
	"bytes"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/schedule"
	"github.com/holdfast-ha/holdfast/policy"
)

// readHost reads the settings that cron takes from its machine instead of the crontab.
func (r *Reader) readHost() (err error) {
	if _, err := fs.Stat(r.Host, "etc/debian_version"); err == nil && r.Dialect == "" {
		r.Dialect = Debian
	}
	r.readEnvironment()
	files, _ := fs.Glob(r.Host, "etc/security/limits.d/*.conf") // the pattern is valid
	for _, file := range append(files, "etc/security/limits.conf") {
		r.eachSetting(file, func(line string) {
			if f := strings.Fields(line); len(f) >= 4 {
				r.limits = append(r.limits, limit{r.at, f[0], strings.Join(f[:4], " ")})
			}
		})
	}
	if r.Timezone == "" {
		r.Timezone, err = hostZone(r.Host)
	}
	return err
}

// eachSetting visits the lines of a host's file, except for comments, and sets the position for remarks.
func (r *Reader) eachSetting(file string, visit func(line string)) {
	r.at = policy.Pos{File: "/" + file, Line: 1}
	text, err := fs.ReadFile(r.Host, file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.remark("cron applies the settings in this file, but the import cannot read them: %v", err)
	}
	for i, line := range lines(string(text)) {
		if r.at.Line = i + 1; line != "" && line[0] != '#' {
			visit(line)
		}
	}
}

// readEnvironment reads the variables that pam_env(8) gives to cron's commands.
func (r *Reader) readEnvironment() {
	files := []string{"etc/environment"}
	if r.Dialect == Debian {
		files = append(files, "etc/default/locale")
	}
	r.inherited = map[string]string{}
	for _, file := range files {
		r.eachSetting(file, func(line string) {
			if set := assignment().FindStringSubmatch(strings.TrimPrefix(line, "export ")); set != nil && variable().MatchString(set[1]) {
				r.inherited[set[1]] = secretref.Text(unquoted(set[2]))
				r.remark("cron passes %.40s to its commands, so the variable is copied into each job", set[1])
			}
		})
	}
	r.eachSetting("etc/security/pam_env.conf", func(line string) {
		r.remark("cron passes %.40s to its commands, but the variable is not imported; add it to the jobs that need it", strings.Fields(line)[0])
	})
}

// limit is a line of limits.conf(5).
type limit struct {
	at           policy.Pos
	domain, text string
}

// reportLimits adds one remark for each limit that may apply to a user. Groups and ranges of IDs are not resolved.
func (r *Reader) reportLimits(user string) {
	entry := r.at
	r.limits = slices.DeleteFunc(r.limits, func(l limit) bool {
		applies := l.domain == user || strings.ContainsAny(l.domain, "*@:")
		if r.at = l.at; applies {
			r.remark("the limit %.50q applies under cron, but not to jobs; set it in the command with ulimit or prlimit", l.text)
		}
		return applies
	})
	r.at = entry
}

// hostZone returns the name of the zone in /etc/localtime, which is a link or a copy. It returns "" for UTC.
func hostZone(host fs.FS) (string, error) {
	target, _ := fs.ReadLink(host, "etc/localtime")
	_, zone, linked := strings.Cut(target, "zoneinfo/")
	if !linked {
		data, err := fs.ReadFile(host, "etc/localtime")
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		if zone = zoneWithData(host, data); zone == "" {
			return "", errors.New("/etc/localtime does not match a known time zone: specify cron's time zone with --timezone")
		}
	}
	return strings.TrimPrefix(strings.TrimPrefix(zone, "posix/"), "Etc/UTC"), nil
}

// zoneWithData searches the zone database for a file's content. Among aliases it prefers the name in /etc/timezone.
func zoneWithData(host fs.FS, data []byte) string {
	const database = "usr/share/zoneinfo/"
	named, _ := fs.ReadFile(host, "etc/timezone")
	names := []string{strings.TrimSpace(string(named)), "Etc/UTC"}
	_ = fs.WalkDir(host, strings.TrimSuffix(database, "/"), func(file string, e fs.DirEntry, err error) error { // never fails
		if err == nil && e.Type().IsRegular() {
			names = append(names, strings.TrimPrefix(file, database))
		}
		return nil
	})
	for _, name := range names {
		if other, err := fs.ReadFile(host, database+name); err == nil && bytes.Equal(data, other) {
			if _, err := schedule.Zone(name); err == nil {
				return name
			}
		}
	}
	return ""
}
