package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// say runs a script, and prints it with its output.
func (b *bed) say(ctx context.Context, host, script string) (string, error) {
	began := time.Now()
	out, err := b.sh(ctx, host, script)
	if err == nil {
		fmt.Printf("%s# %s\n%s(%.1f s)\n", host, script, out, time.Since(began).Seconds())
	}
	return out, err
}

// line is a script for a host. TOKEN in it stands for the last token that was printed.
type line struct{ host, script string }

var token = regexp.MustCompile(`echo (\S+) \|`)

func (b *bed) play(ctx context.Context, lines ...line) error {
	last := ""
	for _, l := range lines {
		out, err := b.say(ctx, l.host, strings.ReplaceAll(l.script, "TOKEN", last))
		if err != nil {
			return err
		}
		if m := token.FindStringSubmatch(out); m != nil {
			last = m[1]
		}
	}
	return nil
}

// The managers are at work, with all that they were given, and have fenced nobody. The waits let
// every monitor run once.
const (
	holdfastManages = `sleep 12; crm status | tee /tmp/status; test -z "$(grep -Ei 'maintenance|FAILED|Stopped' /tmp/status)"
grep -q 'web may not run on n1' /tmp/status
systemctl start pacemaker; test $(systemctl is-active pacemaker) = inactive`
	pacemakerManages = `sleep 12; crm_resource --wait; crm_mon -1rA -m2 | tee /tmp/status; test -z "$(grep -Ei 'unmanaged|FAILED|Stopped|Fencing History' /tmp/status)"
cibadmin -Q | grep -q cli-ban-web-on-n1; test -z "$(cibadmin -Q | grep holdfast-adopt)"
systemctl start holdfast; test $(systemctl is-active holdfast) = inactive`
)

// plain goes there and back as the manual says, and changes the configuration in between.
func plain(ctx context.Context, b *bed) error {
	return b.play(ctx,
		line{"n3", "crm cluster adopt --dry-run"},
		line{"n1", "crm cluster adopt -y"},
		line{"n2", "echo TOKEN | crm cluster adopt -"},
		line{"n3", "echo TOKEN | crm cluster adopt -"},
		line{"n1", holdfastManages},
		line{"n1", "crm -y configure primitive later ocf:pacemaker:Dummy op monitor interval=10s; crm resource ban later n3 --for 1h; crm configure show"},
		line{"n2", "crm cluster adopt --back --dry-run"},
		line{"n2", "crm cluster adopt --back -y"},
		line{"n1", "crm cluster adopt --back"},
		line{"n3", "crm cluster adopt --back"},
		line{"n1", pacemakerManages + "; grep 'later.*Started' /tmp/status; test $(cibadmin -Q | grep -c 'name=.cache_REPL_INFO') = 1"},
	)
}

// killed runs the command again and again. It kills it as soon as it announces a step that it has not
// been killed in yet, until a run comes to its end.
const killed = `: >/tmp/seen; rm -f /tmp/steps; mkfifo /tmp/steps
while :; do
	crm cluster adopt -y %s >/tmp/out 2>/tmp/steps & pid=$!
	while read -r step; do
		if [[ $step =~ ^[a-z]+ing\  ]] && ! grep -qxF "$step" /tmp/seen; then
			sleep 0.0$((RANDOM %% 10)); kill -KILL $pid || true; echo "$step" >>/tmp/seen; echo "killed in: $step"; break
		fi
		last=$step
	done </tmp/steps
	wait $pid 2>/dev/null && break || test $? = 137 || { echo "$last"; exit 1; }
done; cat /tmp/out`

// interrupted kills the command in each step, and cuts the power of a node between two runs.
func interrupted(ctx context.Context, b *bed) error {
	if err := b.play(ctx, line{"n3", fmt.Sprintf(killed, "")}); err != nil {
		return err
	}
	// n3 comes back with Holdfast, without its instances of the clones, and Pacemaker stays down.
	if err := b.reboot(ctx, "n3", `test $(systemctl is-active pacemaker) = inactive && crm cluster status | grep -q 'with quorum'`); err != nil {
		return err
	}
	there := fmt.Sprintf(killed, "@/tmp/token")
	err := b.play(ctx,
		line{"n3", "crm cluster adopt"},
		line{"n1", "echo TOKEN >/tmp/token; " + there},
		line{"n2", "echo TOKEN >/tmp/token; (" + there + ") >/tmp/log && exit 1; cat /tmp/log; grep -q 'would start cache on n3, start state on n3; run this again with -F' /tmp/log"},
		line{"n2", "crm cluster adopt -F"},
		line{"n1", holdfastManages},
		line{"n3", fmt.Sprintf(killed, "--back")},
	)
	if err != nil {
		return err
	}
	// n3 comes back with Pacemaker, alone and in maintenance, and Holdfast stays down.
	if err := b.reboot(ctx, "n3", `test $(systemctl is-active holdfast) = inactive && crm_mon -1 | grep -q 'management is DISABLED'`); err != nil {
		return err
	}
	return b.play(ctx,
		line{"n1", fmt.Sprintf(killed, "--back")},
		line{"n2", fmt.Sprintf(killed, "--back -F")},
		line{"n1", pacemakerManages},
	)
}

func (b *bed) reboot(ctx context.Context, host, until string) error {
	fmt.Println("cutting the power of", host)
	if err := b.lab.Kill(host); err != nil {
		return err
	}
	if err := b.lab.Boot(ctx, host); err != nil {
		return err
	}
	return b.await(ctx, host, until)
}

// undone gives up after two of three nodes. A node is in standby meanwhile.
func undone(ctx context.Context, b *bed) error {
	return b.play(ctx,
		line{"n1", "crm_standby -N n3 -v on; crm_resource --wait; crm cluster adopt -y"},
		line{"n2", "echo TOKEN | crm cluster adopt -"},
		line{"n1", "crm cluster adopt --back -y"},
		line{"n2", "crm cluster adopt && exit 1; test $? = 107"},
		line{"n2", "crm cluster adopt --back"},
		line{"n1", "crm_standby -N n3 -v off; " + pacemakerManages},
	)
}

// canceled gives up after the last node has stopped Pacemaker. A directory in place of the configuration file fails the commit.
func canceled(ctx context.Context, b *bed) error {
	return b.play(ctx,
		line{"n1", "crm cluster adopt -y"},
		line{"n2", "echo TOKEN | crm cluster adopt -"},
		line{"n3", "f=/var/lib/holdfast/adopt/cluster.hcl; rm -f $f; mkdir -p $f; echo TOKEN | crm cluster adopt - && exit 1; rmdir $f; test $(systemctl is-active pacemaker) = inactive"},
		line{"n3", "crm cluster adopt --back -y"},
		line{"n2", "crm cluster adopt --back"},
		line{"n1", "crm cluster adopt --back; " + pacemakerManages},
	)
}

// protected shows that Holdfast can stop, move and recover what Pacemaker has started. It disturbs the
// services, and so comes last.
func protected(ctx context.Context, b *bed) error {
	err := b.play(ctx,
		line{"n1", "crm_attribute -N n3 -l reboot -n uplink -v 1; crm_standby -N n3 -v on; crm_resource --wait; crm cluster adopt -y"},
		line{"n2", "echo TOKEN | crm cluster adopt -"},
		line{"n3", "echo TOKEN | crm cluster adopt -"},
		line{"n1", "crm status | grep 'n3.*standby'; crm -y node online n3; " + holdfastManages},
		line{"n1", "pid=$(pidof redis-server); apt-get purge -qy pacemaker pacemaker-cli-utils corosync | grep ^Purging; sleep 12; test $pid = $(pidof redis-server)"},
		line{"n1", "crm -y node standby n1; test -z \"$(pidof redis-server)\"; crm -y node online n1"},
	)
	if err != nil {
		return err
	}
	fmt.Println("cutting the power of n2")
	if err := b.lab.Kill("n2"); err != nil {
		return err
	}
	return b.await(ctx, "n3", "crm status >/tmp/status; grep -q 'nginx.*Started n3' /tmp/status && test $(grep -c '[*] Promoted' /tmp/status) = 2")
}

// pair is for two nodes. It goes there and back, then undoes half an adoption, then keeps a maintenance.
func pair(ctx context.Context, b *bed) error {
	return b.play(ctx,
		line{"n2", "crm cluster adopt -y"},
		line{"n1", "echo TOKEN | crm cluster adopt -; " + holdfastManages},
		line{"n1", "crm cluster adopt --back -y; sleep 25"},
		line{"n2", "crm cluster adopt --back; " + pacemakerManages},

		line{"n1", "crm cluster adopt -y; crm cluster adopt --back -y; " + pacemakerManages},

		line{"n1", "crm_attribute -n maintenance-mode -v true; crm cluster adopt -y"},
		line{"n2", "echo TOKEN | crm -o json cluster adopt - | tee /tmp/out; grep -q 'maintenance.: true' /tmp/out"},
		line{"n2", "crm cluster adopt --back -y"},
		line{"n1", "crm cluster adopt --back | grep 'in maintenance as before'; crm_attribute -n maintenance-mode -v false; " + pacemakerManages},
	)
}
