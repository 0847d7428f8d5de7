package fenceloop

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// mutants break one rule each. The text old, which must occur once in the file, is replaced
// by new. In new, @ stands for old, and BROKEN is true only while this mutant is tested.
var mutants = []struct{ rule, file, old, new string }{
	{"cancellation comes before a result", "loop.go", "case Done:", "@\nif BROKEN { l.finish(e); break }"},
	{"cancelling a job ends its request", "wait.go", "l.pending[j.latest] != nil", never},
	{"a level that lacks a secret is last", "devices.go", "d.LacksSecret[s.Device]", never},
	{"a cancelled job asks no agent", "devices.go", "if j.cancelled", "@ && !BROKEN"},
	{"a job cancelled while it asks agents ends", "devices.go", "case j.cancelled", "@ && !BROKEN"},

	{"a lost lease stops only protected resources", "lease.go", "protected[decide.HistoryName(a)]", always},
	{"a daemon without a vote restarts", "lease.go", "v.Named(l.self).Rests", never},
	{"a lease allows no takeover", "lease.go", "level.Steps[i].Class = fencing.Lease", skip},

	{"one attempt at a time for a target", "attempt.go", "l.lock(l.targets,", "if BROKEN { clear(l.targets) }; @"},
	{"a takeover uses only power devices", "attempt.go", "a.takeover && err == nil", never},
	{"no takeover by a device while fencing is suspended", "takeover.go", `why != ""`, never},
	{"a later boot needs no device", "attempt.go", "!a.targetRebooted()", always},
	{"a note with two voters", "attempt.go", "v.Voters() <= 2", never},
	{"a note without a majority", "attempt.go", "!v.Quorum", never},
	{"no note for a target that stays off", "attempt.go", "fencing.Action(a.fencing.Action) == fencing.Reboot", always},
	{"the note is written before the device is used", "attempt.go", "l.writeNote(f,", "if BROKEN { l.writeNote(f, func() {}); a.run(levels); return }; @"},
	{"an attempt cancelled during the write ends", "attempt.go", "if a.job.cancelled", "@ && !BROKEN"},
	{"the operation knows of a later boot", "attempt.go", "spec := fencing.Spec{", "if BROKEN { target.Boot = f.Boot }; @"},
	{"a corrected device is not used as it was", "attempt.go", "a.state.Config.Version != l.in.State.Config.Version", never},
	{"no power-on while the cluster stops", "attempt.go", "levels = withoutPowerOn(levels)", skip},
	{"the log learns that the target stays off", "attempt.go", `d.StillOff = "the cluster is being stopped"`, skip},
	{"doubts reach the next attempt", "attempt.go", "fencejob.Suspect(&spec, l.in.State, l.in.View, l.findings, l.in.Now)", skip},
	{"a receipt outlives cancellation", "attempt.go", "a.record(a)", "if BROKEN && a.job.cancelled { a.proceed(errCancelled); return }; @"},
	{"the note stays until the report", "attempt.go", "if !a.powersOn", "if BROKEN { l.removeNote(note) }; @"},
	{"the lock is free during the report", "attempt.go", "l.targets.unlock(w.Target)", skip},
	{"a cancelled attempt is no failure", "attempt.go", "!a.job.cancelled", always},

	{"only own fencings", "ordered.go", "fencejob.Mine(f, l.self, l.in.View.Incarnation)", always},
	{"each attempt once", "ordered.go", "a.start()", "@; if BROKEN { again := *a; again.start() }"},
	{"a withdrawn attempt is cancelled", "ordered.go", "l.cancel(a.job)", skip},
	{"the own receipt cancels nothing", "ordered.go", "if void", "@ || BROKEN"},
	{"no ordered takeover on a fabric receipt", "ordered.go", "!a.receipt.Class.Dead()", never},
	{"an ordered fencing tries a takeover", "ordered.go", "a.receipt.Class.Dead()", never},
	{"the receipt is recorded before power-on", "ordered.go", "answer != nil || a.job.cancelled", always},
	{"a refused receipt leaves the target off", "ordered.go", "a.proceed(answer.Err)", "if BROKEN { answer.Err = nil }; @"},
	{"a repeated receipt counts as recorded", "ordered.go", "fencejob.HasReceipt(l.in.State, a.fencing.ID, l.self)", never},
	{"cancellation leaves the target off", "ordered.go", "case a.job.cancelled", "@ && !BROKEN"},
	{"power-on without a majority", "ordered.go", "!l.in.View.Quorum", never},
	{"a majority restarts that limit", "ordered.go", "!ready() && l.in.View.Quorum", never},
	{"a refused receipt is no failure", "ordered.go", "a.receipt != nil", never},
	{"a failed reboot leaves a note", "ordered.go", "a.reboots()", never},
	{"a withdrawn attempt reports nothing", "ordered.go", "if a.job.cancelled", "@ && !BROKEN"},
	{"doubts are dropped once the log has them", "ordered.go", "delete(l.findings, a.fencing.Target)", skip},
	{"doubts are kept until then", "ordered.go", "case d.Err == nil", "@ || BROKEN"},

	{"a withdrawn takeover is cancelled", "takeover.go", "!old.confirmed", never},
	{"a confirmed takeover is not", "takeover.go", "t.confirmed = true", skip},
	{"takeovers have distinct IDs", "takeover.go", "t.state = l.in.State", "@; if BROKEN { t.begun = 0 }"},
	{"the race delay", "takeover.go", "r.After == 0", never},
	{"no delay once the race is decided", "takeover.go", "r.After == 0", always},
	{"a later boot ends the pause", "takeover.go", "> t.request.Boot", "@ && !BROKEN"},
	{"no takeover on a fabric receipt", "takeover.go", "!r.Class.Dead()", never},
	{"power-on after a failed takeover", "takeover.go", "a.proceed(nil)", "if BROKEN { a.proceed(d.Err); return }; @"},
	{"a takeover is retried", "takeover.go", "t.attemptAfter(backoff)", skip},
	{"a retry waits for its turn", "takeover.go", "backoff += t.turns.Wait(t.loop.in.Now.Add(backoff))", skip},
	{"a loss of power ends the head start", "takeover.go", "!wasOff", never},
	{"a race ignores the delays of devices", "attempt.go", "a.turns != nil", never},
	{"a machine that is off gets no delay", "attempt.go", "l.hasLost(f.Target)", never},
	{"a loss of power does not recall an earlier \"off\"", "race.go", "!l.isTargeted(member)", always},
	{"an earlier race may have an \"off\" on its way", "race.go", "l.abandoned.targeted", never},
	{"nor the \"off\" of an ordered fencing", "race.go", "l.in.State.Fencing[l.self] == nil", always},
	{"nor one that was sent during this race", "race.go", "!hadTurn", always},
	{"no attempt just after the contact has returned", "takeover.go", "l.isUp(t.request.Name)", never},
	{"a paused daemon is unsure of the turns", "race.go", "heard.Sub(target.Contact) > time.Second", never},
	{"a node that is being fenced stops if its disk hangs", "isolation.go", "v.DiskAge >= core.DaemonTimeout", never},
	{"an order that arrives during a race waits", "race.go", "l.in.View.Fence.Name == node", never},
	{"a fencing waits for the target's own \"off\"", "race.go", "l.mayHaveRaced(node)", never},
	{"a paused daemon may have missed a race", "race.go", "v.Resumed.After(since)", never},
	{"also if only the log knows of it", "race.go", "len(n.Faults().Of(fault.PendingOff)) > 0", never},
	{"a silence ends only when the peer is up", "race.go", "s.peer.State == core.Unknown", never},
	{"but not after a short silence", "race.go", "l.in.Now.Sub(s.peer.Contact) > v.FailureTimeout/2", always},
	{"a note outlasts an abandoned \"off\"", "recovery.go", "!l.in.Now.Before(n.until)", always},
	{"a suspended takeover leaves no node off", "recovery.go", `takeoverSuspended(l.in.State, node, l.in.View.Fence.Boot) == ""`, always},
	{"a status query leaves a note alone", "attempt.go", "note = nil", skip},
	{"turns count from the last contact", "race.go", "r.Begun = lost", skip},
	{"a state counts once the other side has it", "race.go", "m.Applied < l.states[1].Index", never},
	{"a side includes all its voters", "race.go", "r.Ours = append(r.Ours, m.Name)", "if BROKEN { r.Theirs = append(r.Theirs, m.Name); continue }; @"},

	{"off counts only after on", "powerwatch.go", "case answer == fencing.IsOn", "@ || BROKEN"},
	{"on counts only for its boot", "powerwatch.go", "w.boot == m.Boot", always},
	{"on counts only for its device", "powerwatch.go", "!reflect.DeepEqual(devices, p.devices)", never},
	{"off counts only for a silent member", "powerwatch.go", "IsOff && m.Silent", "IsOff && (m.Silent || BROKEN)"},
	{"queries pause", "powerwatch.go", "w.queries++", skip},
	{"a fencing cancels the query", "powerwatch.go", "l.cancel(p.query)", skip},
	{"no query through a failing device", "powerwatch.go", "!s.Answered[step.Device]", never},

	{"only own power-ons", "poweron.go", "fencejob.MineToPowerOn(w, l.self, l.in.View.Incarnation)", always},
	{"a withdrawn power-on is cancelled", "poweron.go", "l.cancel(j)", skip},
	{"and not reported", "poweron.go", "!j.cancelled", always},
	{"power-ons have distinct IDs", "poweron.go", `spec.ID += fencing.OpID(fmt.Sprintf(".%d", j.latest))`, skip},
	{"power-on is retried without a majority", "poweron.go", "pause == 0", always},
	{"a majority ends the retries", "poweron.go", "; l.in.View.Quorum", "@ && !BROKEN"},
	{"a later boot ends the retries", "poweron.go", "target.Boot > w.Boot", "@ && !BROKEN"},
	{"the report follows the receipt", "poweron.go", "fencejob.Recorded(l.in.State, w.Target, fencingID)", always},

	{"a later attempt's note stays", "note.go", "!l.isCurrent(n)", never},
	{"a write waits for a removal", "note.go", "l.lock(l.files, f.Target", "if BROKEN { clear(l.files) }; @"},
	{"a new note is followed", "note.go", "l.followNote(n, 1)", skip},
	{"an old note is followed", "recovery.go", "l.followNote(n, 1)", skip},
	{"recovery waits for an attempt", "recovery.go", "l.lock(l.targets,", "if BROKEN { clear(l.targets) }; @"},
	{"a removed note switches nothing on", "recovery.go", "case !l.isCurrent(n)", "@ && !BROKEN"},
	{"the note stays during a fencing", "recovery.go", "l.shouldBeOff(n.Target)", never},
	{"a node that is being fenced stays off", "recovery.go", "fencejob.BeingFenced(l.in.State, node, l.in.View.Quorum)", never},
	{"an obsolete note is removed", "recovery.go", "l.retireNote(n)", skip},
	{"one of two keeps it for the next daemon", "recovery.go", "l.in.View.Voters() != 2", always},
	{"and does not act on it", "recovery.go", "n.forNext = true", skip},
	{"a power-on without an executor is done", "loop.go", "l.acceptUnassigned()", skip},
	{"but not while there is a member", "unassigned.go", "s.CanFence(name)", never},
	{"and not for ever", "unassigned.go", "round > unassignedLimit", never},
	{"unfinished reboots are finished", "recovery.go", "l.followUnfinished(1)", skip},
	{"but not with a majority", "recovery.go", "!l.in.View.Quorum", always},
	{"a blind power-on ends when the node is heard", "recovery.go", "l.isUp(f.Target) ||", "!BROKEN && @"},
	{"a blind power-on yields to a takeover", "recovery.go", "l.in.View.Fence.Name == node", never},
	{"one blind power-on at a time", "recovery.go", "l.recovering[f.Target] = true", skip},

	{"each unfencing once", "unfence.go", "l.unfenceAttempt = order.Attempt", skip},
	{"one unfencing at a time", "unfence.go", "l.lock(l.targets,", "if BROKEN { clear(l.targets) }; @"},
	{"earlier agents have ended", "unfence.go", "oldAgents.Err != nil", never},
	{"every device has to unfence", "unfence.go", "len(problems) > 0", never},
	{"the log is read to its end", "unfence.go", "barrier.Err != nil", never},
	{"the order still stands", "unfence.go", "!mine || current.Attempt != o.Attempt", never},

	{"a fenced boot stops everything", "isolation.go", "n.Fenced", never},
	{"a later boot does not", "isolation.go", "n.Phase == state.PhaseDown && n.Boot == v.Boot", always},
	{"one sequence of stops at a time", "isolation.go", "case l.isolation.stopping", "@ && !BROKEN"},
	{"stops wait for the failure timeout", "isolation.go", "limit := IsolationLimit(v)", "@; if BROKEN { limit = 0 }"},
	{"a restarted daemon gets time to join", "isolation.go", "Joined(n, v)", always},
	{"the right to take over keeps resources", "isolation.go", "v.Right", never},
	{"a new entry ends the stops", "isolation.go", "s.Index == index", always},
	{"a majority ends the stops", "isolation.go", "return !hasMajority(v)", "if BROKEN { v.Quorum = false }; @"},
	{"a failed stop is not a stop", "isolation.go", "d.Err == nil", always},

	{"a new boot waits for former voters", "formervoters.go", "n.Boot == l.in.View.Boot", always},
	{"a removed node neither starts nor fences", "formervoters.go", "l.in.Refuses(l.in.View.Named(v.name).ID)", never},
	{"a former voter gets time to boot", "formervoters.go", "l.in.Now.Sub(v.begun) < control.ColdStartWait(s)", never},
	{"no former voter is fenced in maintenance", "formervoters.go", "s.InMaintenance()", never},
	{"nor by SBD after a clean departure", "formervoters.go", "hasOnlySBD(s, member)", never},
	{"nor one that is heard", "formervoters.go", "l.isUp(v.name)", never},
	{"nor by a node without a network", "formervoters.go", "l.cutOffFrom(v.name)", never},
	{"a former voter's later boot is no proof", "formervoters.go", "r.Class != fencing.Power", never},
}

// The usual replacements, for a condition and for a statement.
const (
	never  = "(!BROKEN && (@))"
	always = "(BROKEN || (@))"
	skip   = "if !BROKEN { @ }"
)

// TestMutants checks that the stories notice each broken rule. All mutants are compiled
// into one test binary, and an environment variable selects one.
func TestMutants(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the package again")
	}
	binary := buildMutants(t)
	stories := func(rule string) ([]byte, error) {
		cmd := exec.CommandContext(t.Context(), binary, "-test.run=^TestStories$", "-test.failfast", "-test.timeout=1m")
		cmd.Env = append(os.Environ(), "MUTANT="+rule)
		return cmd.CombinedOutput()
	}
	if out, err := stories(""); err != nil {
		t.Fatalf("the stories fail without a mutant: %v\n%s", err, out)
	}
	for _, m := range mutants {
		if out, _ := stories(m.rule); !strings.Contains(string(out), "--- FAIL") {
			t.Errorf("no story fails without the rule %q:\n%s", m.rule, out)
		}
	}
}

func buildMutants(t *testing.T) (binary string) {
	sources := map[string]string{"mutant.go": `package fenceloop; import "os"; var mutant = os.Getenv("MUTANT")`}
	for _, m := range mutants {
		original, err := os.ReadFile(m.file)
		if err != nil {
			t.Fatal(err)
		}
		text := cmp.Or(sources[m.file], string(original))
		if n := strings.Count(text, m.old); n != 1 {
			t.Errorf("%s: %q occurs %d times in %s", m.rule, m.old, n, m.file)
		}
		mutated := strings.NewReplacer("@", m.old, "BROKEN", fmt.Sprintf("(mutant == %q)", m.rule)).Replace(m.new)
		sources[m.file] = strings.Replace(text, m.old, mutated, 1)
	}
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name string, data []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for name, text := range sources {
		replace[name] = write(name, []byte(text))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	binary = filepath.Join(dir, "mutants.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-overlay", write("overlay.json", overlay), "-o", binary)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return binary
}
