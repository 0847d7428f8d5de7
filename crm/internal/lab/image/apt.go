package image

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// CheckPackage returns an error if name is not a valid name of a Debian package.
func CheckPackage(name string) error {
	if !regexp.MustCompile(`^[a-z0-9][a-z0-9+.-]+$`).MatchString(name) {
		return fmt.Errorf("%q is not the name of a Debian package, such as nginx-light", name)
	}
	return nil
}

// debianRelease returns the code name of the release that this machine runs.
func debianRelease() (string, error) {
	text, err := os.ReadFile("/etc/os-release")
	if err != nil {
		return "", err
	}
	values := shellVariables(text)
	if values["ID"] != "debian" || values["VERSION_CODENAME"] == "" {
		return "", fmt.Errorf("the guest image can only be built on Debian, and this machine runs %s", values["PRETTY_NAME"])
	}
	return values["VERSION_CODENAME"], nil
}

func shellVariables(text []byte) map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[name] = strings.Trim(value, `"'`)
	}
	return values
}

// aptConfiguration returns this machine's source lists, and an apt.conf with its download options,
// keys, logins and pins. Its dpkg hooks are left out, because they would act on this machine.
func aptConfiguration(ctx context.Context) (sources []string, conf string, err error) {
	shared := []string{"netrc", "netrcparts", "preferences", "preferencesparts", "trusted", "trustedparts"}
	args := []string{"shell"}
	for _, name := range append([]string{"sourcelist", "sourceparts"}, shared...) {
		args = append(args, name, "Dir::Etc::"+name+"/f")
	}
	variables, err := exec.CommandContext(ctx, "apt-config", args...).Output()
	if err != nil {
		return nil, "", fmt.Errorf("apt-config: %w", err)
	}
	options, err := exec.CommandContext(ctx, "apt-config", "dump", "--no-empty", "Acquire").Output()
	if err != nil {
		return nil, "", fmt.Errorf("apt-config: %w", err)
	}
	for line := range strings.Lines(string(options)) {
		if !strings.Contains(line, "::IndexTargets") && !strings.Contains(line, "::Languages") { // only package lists are needed
			conf += line
		}
	}
	paths := shellVariables(variables)
	for _, name := range shared {
		conf += fmt.Sprintf("Dir::Etc::%s %q;\n", name, paths[name])
	}
	for _, pattern := range []string{paths["sourcelist"], paths["sourceparts"] + "/*.list", paths["sourceparts"] + "/*.sources"} {
		found, _ := filepath.Glob(pattern) // a malformed pattern matches nothing
		sources = append(sources, slices.DeleteFunc(found, hasNoSource)...)
	}
	if len(sources) == 0 {
		return nil, "", errors.New("apt has no package sources on this machine")
	}
	return sources, conf, nil
}

// hasNoSource reports whether a source list contains only comments. mmdebstrap rejects such a file.
func hasNoSource(path string) bool {
	text, _ := os.ReadFile(path)
	return !regexp.MustCompile(`(?m)^\s*[^#\s]`).Match(text)
}
