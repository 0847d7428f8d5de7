package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/bench/internal/loopback"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// bed is a cluster, and the other servers of one measurement.
type bed struct {
	ctx     context.Context
	dir     string
	cluster loopback.Cluster
	servers []*exec.Cmd
}

// newBed returns when all nodes answer. The caller closes it, also after an error.
func newBed(ctx context.Context, crm, parent string, nodes int) (b *bed, err error) {
	b = &bed{ctx: ctx}
	if b.dir, err = os.MkdirTemp(parent, "run"); err != nil {
		return b, err
	}
	b.cluster = loopback.Cluster{CRM: crm, Dir: b.dir}
	if err = b.cluster.Form(ctx, nodes); err == nil {
		_, err = b.until(b.crmRun()...)
	}
	return b, err
}

func (b *bed) path(name string) string { return filepath.Join(b.dir, name) }

func (b *bed) crmRun() []string {
	return []string{b.cluster.CRM, "run", "--socket=" + b.cluster.Socket(0), "--on=@all", "true"}
}

// startSSH starts an sshd and an open connection for each node, and returns the command of clush.
// The logins get an empty home, so that no .bashrc slows them down.
func (b *bed) startSSH(nodes int) ([]string, error) {
	key, config := b.path("key"), b.path("ssh_config")
	if _, err := b.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key); err != nil {
		return nil, err
	}
	if err := os.MkdirAll("/run/sshd", 0o755); err != nil { // sshd needs it
		return nil, err
	}
	text := fmt.Sprintf("IdentityFile %s\nIdentitiesOnly yes\nBatchMode yes\nStrictHostKeyChecking accept-new\nUserKnownHostsFile %s\nControlPath %s/%%n.ssh\n", key, b.path("known"), b.dir)
	for i := 1; i <= nodes; i++ {
		address, err := hosts.LoopbackAddress()
		if err != nil {
			return nil, err
		}
		host, port, _ := net.SplitHostPort(address)
		name := fmt.Sprint("n", i)
		text += fmt.Sprintf("Host %s\nHostName %s\nPort %s\n", name, host, port)
		err = errors.Join(os.WriteFile(config, []byte(text), 0o600),
			b.serve("/usr/sbin/sshd", "-D", "-f", "/dev/null", "-h", key, "-oListenAddress="+address, "-oAuthorizedKeysFile="+key+".pub",
				"-oStrictModes=no", "-oPidFile=none", "-oAuthenticationMethods=publickey", "-oSetEnv=HOME="+b.dir),
			b.serve("ssh", "-F", config, "-M", "-N", "-oConnectionAttempts=60", name))
		if err == nil {
			_, err = b.until("ssh", "-F", config, "-O", "check", name)
		}
		if err != nil {
			return nil, err
		}
	}
	return []string{"clush", "-S", "-b", "-o", "-F " + config, "-w", fmt.Sprintf("n[1-%d]", nodes), "true"}, nil
}

func (b *bed) serve(program string, args ...string) error {
	s := exec.Command(program, args...)
	err := s.Start()
	if err == nil {
		b.servers = append(b.servers, s)
	}
	return err
}

func (b *bed) run(words ...string) (string, error) {
	cmd, errs := exec.CommandContext(b.ctx, words[0], words[1:]...), &strings.Builder{}
	cmd.Stderr = errs
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s%s", words[0], words[1], err, out, errs)
	}
	return strings.TrimSpace(string(out)), nil
}

// until repeats a command for up to a minute, while a server starts.
func (b *bed) until(words ...string) (string, error) {
	for end := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		if out, err := b.run(words...); err == nil || b.ctx.Err() != nil || time.Now().After(end) {
			return out, err
		}
	}
}

// close kills the servers, since their data is thrown away.
func (b *bed) close() {
	b.cluster.Kill()
	for _, s := range b.servers {
		_ = s.Process.Kill()
	}
	for _, s := range b.servers {
		_ = s.Wait()
	}
	_ = os.RemoveAll(b.dir)
}
