package setup

import (
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"time"

	sd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/node/gctune"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// startUpTime is when a daemon returns the memory that it needed to read its log. The collector would keep that
// for minutes, and let garbage fill it.
const startUpTime = 10 * time.Second

// Agent is "crm agent": the daemon.
func Agent(app *console.App) *cobra.Command {
	cfg := daemon.DefaultConfig()
	var level string
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Run the daemon of this node",
		Long: `Run the daemon of this node in the foreground. On SIGTERM or SIGINT, the daemon moves its
resources away and then exits. The unit holdfast.service runs this command.`,
		Example: "  crm agent\n  crm agent --state-dir /tmp/n1/state --run-dir /tmp/n1/run",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg.RecentLog = new(nodelog.Tail)
			log, err := daemonLog(io.MultiWriter(cfg.RecentLog, app.Err), level)
			if err != nil {
				return err
			}
			if err := absolute(&cfg.StateDir, &cfg.RunDir); err != nil {
				return err
			}
			cfg.Version, cfg.Logger = app.Version, log
			cfg.Collector = gctune.Start()
			defer time.AfterFunc(startUpTime, debug.FreeOSMemory).Stop()
			if cmd.Flags().Changed("socket") || os.Getenv("HOLDFAST_SOCKET") != "" {
				cfg.Socket = app.Socket
			}
			return stopped(log, daemon.Run(cmd.Context(), cfg, func() { tellReady(log, cfg.SocketPath(), cfg.Version) }))
		},
	}
	f := cmd.Flags()
	f.StringVar(&cfg.StateDir, "state-dir", console.StateDir(), "directory for the node's identity, log and secrets (HOLDFAST_STATE)")
	f.StringVar(&cfg.RunDir, "run-dir", console.RunDir(), "directory for sockets and marker files; it must not survive a reboot (HOLDFAST_RUN)")
	f.StringSliceVar(&cfg.FenceAgentPath, "fence-agent-path", nil, "directories to search first for fence agents")
	f.Var((*console.Duration)(&cfg.DrainLimit), "drain-limit", "how long a shutdown waits for resources to move away")
	f.StringVar(&level, "log-level", console.EnvOr("HOLDFAST_LOG", "info"), "trace, debug, info, warn or error (HOLDFAST_LOG)")
	return cmd
}

// absolute makes paths absolute, so that they do not depend on the daemon's working folder.
func absolute(dirs ...*string) error {
	for _, dir := range dirs {
		var err error
		if *dir, err = filepath.Abs(*dir); err != nil {
			return exit.Errorf(exit.Usage, "%w", err)
		}
	}
	return nil
}

// stopped logs the orderly end of a daemon.
func stopped(log hclog.Logger, err error) error {
	if err == nil {
		log.Info("stopped")
	}
	return err
}

// tellReady says that a daemon answers on its socket.
func tellReady(log hclog.Logger, socket, version string) {
	log.Info("ready", "socket", socket, "version", version)
	if _, err := sd.SdNotify(false, sd.SdNotifyReady); err != nil {
		log.Warn("cannot notify systemd that the daemon is ready", "error", err)
	}
}

// daemonLog writes to stderr. Under systemd the journal knows the time, and
// takes the priority from a prefix.
func daemonLog(w io.Writer, level string) (hclog.Logger, error) {
	l := hclog.LevelFromString(level)
	if l == hclog.NoLevel {
		return nil, exit.Errorf(exit.Usage, "--log-level %q is not one of trace, debug, info, warn, error", level)
	}
	o := &hclog.LoggerOptions{Name: "crm", Level: l, Output: records{w}, TimeFormat: "2006-01-02T15:04:05.000Z0700"}
	if os.Getenv("JOURNAL_STREAM") != "" {
		o.DisableTime, o.Output = true, records{journal{w}}
	}
	return hclog.New(o), nil
}

// records writes each record of the log as one printable line, whatever users and
// services have put into it.
type records struct{ w io.Writer }

// Write takes one record, which may have several lines.
func (r records) Write(p []byte) (int, error) {
	line := plain.OneLine(strings.TrimRight(string(p), " \n")) + "\n"
	if _, err := r.w.Write([]byte(line)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// journal puts the priority that journald understands before each line.
type journal struct{ w io.Writer }

// Write takes one record of hclog, which begins with its level.
func (j journal) Write(p []byte) (int, error) {
	n, prefix := len(p), "<6>"
	for level, number := range map[string]string{"[ERROR]": "<3>", "[WARN]": "<4>", "[INFO]": "<6>", "[DEBUG]": "<7>", "[TRACE]": "<7>"} {
		if strings.HasPrefix(string(p), level) {
			prefix = number
			p = []byte(strings.TrimLeft(string(p[len(level):]), " "))
			break
		}
	}
	if _, err := j.w.Write(append([]byte(prefix), p...)); err != nil {
		return 0, err
	}
	return n, nil
}

// FenceAgent runs a fence agent that is part of this program.
func FenceAgent(*console.App) *cobra.Command {
	return &cobra.Command{
		Use:                "fence-agent NAME",
		Short:              "Run a built-in fence agent",
		Example:            "  echo action=metadata | crm fence-agent fence_hosts",
		Hidden:             true,
		DisableFlagParsing: true,
		Args:               console.Takes(1, -1, "the agent's name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] != "fence_hosts" {
				return exit.Errorf(exit.NoSuchObject, "this program has no fence agent %q, only fence_hosts", args[0])
			}
			if code := hostagent.Main(cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr(), args[1:]); code != 0 {
				return &exit.Error{Code: exit.Code(code)}
			}
			return nil
		},
	}
}

// socketWait is how long a command that starts the daemon waits for it.
const socketWait = 30 * time.Second
