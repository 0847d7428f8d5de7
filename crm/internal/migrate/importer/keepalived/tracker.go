package keepalived

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// trackLoop is the command of every tracker.
//
// Invariant: neither the script nor the tracker's name, which is often "chk_nginx", stands in the
// arguments of any process. A script such as "pgrep -f nginx" would find that process, and pass.
const trackLoop = `/bin/sh -c '
  report() { HOLDFAST_ATTRIBUTE=$ATTRIBUTE /run/holdfast/bin/attrd_updater "$@"; }
  trap "report --delete; exit" TERM
  as=; [ -z "$RUN_AS" ] || as="setpriv --reuid $(id -u "$RUN_AS") --regid $(id -g "$RUN_AS") --init-groups"
  state=$FIRST reported= count=0 round=0 why= output="` + readyPrefix + `$ATTRIBUTE.out"
  (umask 077; : >"$output")
  while :; do
    sleep "$INTERVAL" &
    timeout -k 1 "$TIMEOUT" $as /bin/sh -c "eval \"exec \$SCRIPT\"" >"$output" 2>&1 &
    if wait $!; then result=passes needed=$RISE; else
      code=$? result=fails needed=$FALL
      if [ $code = 124 ]; then why="no result within $TIMEOUT s"; else why="exit code $code"; fi
      words=$(tail -c 2000 <"$output" | grep -a . | tail -n 1)
      why="the tracked script fails: $why$(test -z "$words" || printf ": %s" "$words")"
      printf "%s\n" "$why" >&2
    fi
    if [ "$result" = "$state" ]; then count=0; else count=$((count + 1)); fi
    if [ -z "$state" ] || [ $count -ge "$needed" ]; then state=$result count=0; fi
    round=$((round + 1))
    if [ "$state" != "$reported" ] || [ $((round % 10)) = 0 ]; then
      [ $state = fails ] || why=
      report --update $state && reported=$state && (umask 077; printf %s "$why" >"$RESULT")
    fi
    wait
  done'
`

// readyPrefix begins the name of the file that ends a tracker's start. Without it "crm apply" would
// find the group forbidden on all nodes, for lack of a first result. While the script fails, the file says why.
const readyPrefix = "/run/holdfast-track-"

// resultFile is that file of a tracker. A check has it among its arguments, so it has a number for the name.
func resultFile(tracker string) string {
	return fmt.Sprint(readyPrefix, crc32.ChecksumIEEE([]byte(tracker)))
}

// probe is a command that keepalived runs again and again on every node.
type probe struct {
	source            *statement
	command, user     string
	interval, timeout time.Duration
	fall, rise        int
	beginsFailed      bool // init_fail
}

// tracker puts a clone in the place of a definition. It keeps the probe's result in a node attribute of its own name.
// With reverse, a failure is the wanted result and is not reported.
func (t *translator) tracker(definition *statement, translate func(*statement) probe, reverse bool) {
	p := translate(definition)
	if t.err != nil {
		return
	}
	name := t.name(definition.word(1), definition)
	b := newBlock("resource", "process", name)
	t.loop = cmp.Or(t.loop, "track_"+name) // a cluster may have several imports, and each name only once
	b.set("command", "local."+t.loop)
	b.setText("environment", t.environment(name, p), p.source)
	for _, w := range t.twins[definition] { // a script often names its own node's address
		if w.differs(definition, probeKeywords...) {
			own, q := newBlock("params"), translate(w.statement)
			if t.err != nil {
				return
			}
			own.setText("environment", t.environment(name, q))
			w.keepOwn(b, own, "environment")
			w.carried, p.timeout = append(w.carried, probeKeywords...), max(p.timeout, q.timeout)
		}
	}
	b.setText("ready", resultFile(name))
	if p.timeout > 10*time.Second {
		start := newBlock("op", "start")
		start.setText("timeout", duration(p.timeout+20*time.Second))
		b.add(start)
	}
	if !reverse {
		meta := newBlock("meta")
		meta.setText("failure-timeout", "1h")           // or the status would show a failure for ever
		meta.setText("migration-threshold", "INFINITY") // a node that a default of the cluster bans has no result
		b.add(meta, failureReport(name))
	}
	b.add(monitor(), newBlock("clone"))
	b.comments = takeComments(definition)
	definition.used, t.attributes[definition], t.output[definition] = true, name, []*block{b}
}

// probeKeywords are those of which a probe is made.
var probeKeywords = []string{"script", "user", "interval", "timeout", "fall", "rise", "init_fail", "process", "full_command"}

// environment tells trackLoop what to run.
func (t *translator) environment(tracker string, p probe) string {
	words, err := program.Words(p.command)
	if err != nil {
		t.fail(p.source, "%s: %v", p.source.keyword(), err)
	} else if len(words) == 0 {
		t.fail(p.source, "%s needs a command", p.source.keyword())
	}
	environment := fmt.Sprintf("SCRIPT=%s ATTRIBUTE=%s INTERVAL=%g TIMEOUT=%g FALL=%d RISE=%d RESULT=%s",
		shellQuote(shellLine(words)), tracker, max(p.interval, check.MinInterval).Seconds(), p.timeout.Seconds(), p.fall, p.rise, resultFile(tracker))
	if p.beginsFailed {
		environment += " FIRST=fails"
	}
	if p.user != "" {
		environment += " RUN_AS=" + shellQuote(p.user)
	}
	return environment
}

// failureReport is the check that brings the last words of a failing script into the status and the history.
func failureReport(tracker string) *block {
	b := newBlock("check", string(check.Exec))
	b.comments = []string{" Only reports why the script fails. Remove it if failing is normal on some nodes."}
	b.setText("command", "/bin/sh -c '! grep -s . "+resultFile(tracker)+"'")
	b.setText("interval", "2s")
	b.setText("timeout", "30s") // a busy node must not be reported as a failing script
	b.setText("grace", "0s")
	b.set("fail-after", 1)
	b.setText("on-fail", "ignore")
	return b
}

// defineTrackLoop puts the loop in front of the first tracker.
func (t *translator) defineTrackLoop() {
	for _, s := range t.top {
		if t.attributes[s] == "" {
			continue
		}
		b := newBlock("locals")
		b.set(t.loop, "<<-EOT\n    "+strings.ReplaceAll(strings.TrimSpace(trackLoop), "\n", "\n    ")+"\n  EOT")
		b.comments = []string{
			` Runs SCRIPT every INTERVAL seconds, and sets the node's ATTRIBUTE to "passes" or "fails".`,
			" Unless FIRST is set, the first result counts at once; a change takes FALL or RISE results in a row. Every tenth round repeats the report.",
			" Names stay out of all arguments, where a script with pgrep -f would find them.",
		}
		t.output[s] = append([]*block{b}, t.output[s]...)
		return
	}
}
