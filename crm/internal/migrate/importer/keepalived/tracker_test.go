package keepalived

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/program"
)

// argumentOf returns the text of the first argument of that name in the translation of a file.
func argumentOf(t *testing.T, text, name string) string {
	t.Helper()
	r, err := translate(text)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(r.Text)) {
		if key, value, _ := strings.Cut(line, " = "); strings.TrimSpace(key) == name {
			plain, err := strconv.Unquote(strings.TrimSpace(value))
			if err != nil {
				t.Fatal(line, err)
			}
			return plain
		}
	}
	t.Fatalf("no %s in:\n%s", name, r.Text)
	return ""
}

func wordsOf(t *testing.T, line string) []string {
	t.Helper()
	words, err := program.Words(line)
	if err != nil {
		t.Fatal(err)
	}
	return words
}

func TestATrackedScriptKeepsItsWords(t *testing.T) {
	for script, want := range map[string]string{
		`/bin/script 'two words' *`: `["/bin/script" "two words" "*"]`,
		`./script 'two words' *`:    `["/bin/sh" "-c" "exec ./script 'two words' '*'"]`,
	} {
		if got := fmt.Sprintf("%q", wordsOf(t, argumentOf(t, tracked(`script "`+script+`"`), "command"))); got != want {
			t.Errorf("%s: got %s", script, got)
		}
	}
}

func TestWhatAScriptTestsIsProposed(t *testing.T) {
	for script, want := range map[string]string{
		"/usr/bin/killall -0 haproxy":       "haproxy",
		"/etc/keepalived/check_nginx.sh -q": "web nginx",
		"/opt/web-check":                    "web",
		"curl -f https://localhost/":        "443 web",
	} {
		text := "vrrp_script chk_web {\n script \"" + script + "\"\n}\n" + instanceWith(" track_script { chk_web }\n")
		if got := argumentOf(t, text, "tests"); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestEachServerGetsItsOwnCommand(t *testing.T) {
	server := func(address string, commands ...string) string {
		text := " real_server " + address + " {\n"
		for _, c := range commands {
			text += "MISC_CHECK {\n misc_path \"" + c + "\"\n}\n"
		}
		return text + "}\n"
	}
	text := "virtual_server 192.0.2.1 80 {\n" + server("10.0.0.1 80", "echo 'web  1' *") + server("10.0.0.1 81", "echo a", "echo b | cat") + server("10.0.0.3 80") + "}\n"
	words := wordsOf(t, argumentOf(t, text, "command"))
	const unlisted = "add this server to the command of the check\n"
	for target, want := range map[[2]string]string{{"10.0.0.1", "80"}: "web  1 *\n", {"10.0.0.1", "81"}: "a\nb\n", {"10.0.0.3", "80"}: "", {"10.0.0.4", "80"}: unlisted} {
		cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
		cmd.Env = append(os.Environ(), "CHECK_ADDRESS="+target[0], "CHECK_PORT="+target[1])
		if got, err := cmd.CombinedOutput(); (err != nil) != (want == unlisted) || string(got) != want {
			t.Errorf("%v: got %q, %v; want %q", target, got, err, want)
		}
	}
}

// However a command quotes its server's address, it also serves for a server that is added later.
func TestOneCommandForAllServers(t *testing.T) {
	for command, want := range map[string]string{
		`echo HOST`:                           "10.0.0.9",
		`echo 'http://HOST:80/a?b' '$HOME' *`: "http://10.0.0.9:80/a?b $HOME *",
		`echo 'a  HOST' | cat`:                "a  10.0.0.9",
		`echo '$HOME HOST' | cat`:             "$HOME 10.0.0.9",
		"/bin/sh -c 'echo HOST; echo 1$NONE'": "10.0.0.9\n1",
	} {
		misc := func(host string) string {
			return "MISC_CHECK {\n misc_path \"" + strings.ReplaceAll(command, "HOST", host) + "\"\n}"
		}
		words := wordsOf(t, argumentOf(t, balanced("", misc("10.0.0.1"), misc("10.0.0.2")), "command"))
		cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
		cmd.Env = append(os.Environ(), "CHECK_ADDRESS=10.0.0.9", "CHECK_PORT=80")
		if got, err := cmd.CombinedOutput(); err != nil || string(got) != want+"\n" {
			t.Errorf("%s: %q gives %q, %v", command, words, got, err)
		}
	}
}
