package keepalived

import (
	"os"
	"os/exec"
	"path/filepath"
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

// The script takes its results from a list, and ends the loop when none is left.
func TestTrackerReportsAfterFallAndRise(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"script": `[ "$1|$2" = 'two words|*' ] || echo "wrong arguments: $*" >>log
			read -r result rest <results; echo "$rest" >results
			[ -n "$result" ] || { kill "$(cat pid)"; exit 0; }
			printf '%s ' "$result" >>log; echo "said $result"; echo; exit "$result"`,
		"report":  `printf '[%s %s] ' "$HOLDFAST_ATTRIBUTE" "$*" >>log`,
		"results": "1 0 0 1 0 0 0 1 0 0 1 1",
	} {
		if name != "results" {
			text = "#!/bin/sh\n" + text
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	environment := argumentOf(t, instanceWith(" track_script { s }\n")+"vrrp_script s {\n script \"./script 'two words' *\"\n fall 2\n rise 3\n timeout 600\n}\n", "environment")
	loop := wordsOf(t, strings.NewReplacer("/run/holdfast/bin/attrd_updater", "./report", readyPrefix, "ready-").Replace(trackLoop))
	cmd := exec.CommandContext(t.Context(), loop[0], loop[1], "echo $$ >pid;"+loop[2])
	cmd.Dir, cmd.Env = dir, append(wordsOf(t, environment), "INTERVAL=0", "RESULT=ready-s", "PATH="+os.Getenv("PATH"))
	out, _ := cmd.CombinedOutput() // the exit code is that of an interrupted wait
	got, _ := os.ReadFile(filepath.Join(dir, "log"))
	want := "1 [s --update fails] 0 0 1 0 0 0 [s --update passes] 1 0 0 [s --update passes] 1 1 [s --update fails] [s --delete] "
	const why = "the tracked script fails: exit code 1: said 1"
	if told, err := os.ReadFile(filepath.Join(dir, "ready-s")); string(told) != why || !strings.Contains(string(out), why+"\n") {
		t.Errorf("the file says %q, %v, and the log %q", told, err, out)
	}
	if string(got) != want {
		t.Errorf("got  %s\nwant %s\n%s", got, want, out)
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

func TestNoArgumentHasTheNameOfATracker(t *testing.T) {
	r, err := translate(instanceWith(" track_script { chk_nginx }\n") + "vrrp_script chk_nginx {\n script \"/bin/alive\"\n}\n")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(r.Text)) {
		if key, value, _ := strings.Cut(line, ` = "`); strings.TrimSpace(key) == "command" && strings.Contains(value, "nginx") {
			t.Errorf("pgrep -f nginx finds %s", line)
		}
	}
	hidden := strings.NewReplacer(`=$ATTRIBUTE `, "", `$ATTRIBUTE.out"`, "", `>"$output"`, "", `<"$output"`, "").Replace(trackLoop)
	if strings.Contains(hidden, "$ATTRIBUTE") || strings.Contains(hidden, "$output") {
		t.Errorf("the name is used outside of assignments and redirections:\n%s", hidden)
	}
}
