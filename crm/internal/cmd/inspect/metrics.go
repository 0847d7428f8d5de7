package inspect

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// Metrics is "crm metrics".
func Metrics(app *console.App) *cobra.Command {
	var address string
	cmd := &cobra.Command{
		Use:   "metrics",
		Short: "Print or serve the state of the cluster for Prometheus",
		Long: `Print the state of the cluster in the text format of Prometheus: nodes, resources,
links, fencing, and whether all is well. With --listen it is served at /metrics
until the program is ended; each node tells what it sees, also without quorum. It
is a process of its own, so that nothing that scrapes can touch the daemon.`,
		Example: "  crm metrics\n  crm metrics --listen :9664",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if address != "" {
				return serveMetrics(cmd.Context(), app, address)
			}
			st, err := measured(cmd.Context(), app.API())
			if err != nil {
				return err
			}
			return app.PrintAsIs("%s", st.Metrics())
		},
	}
	cmd.Flags().StringVar(&address, "listen", "", "serve them at this ADDRESS:PORT")
	return cmd
}

func serveMetrics(ctx context.Context, a *console.App, address string) error {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return exit.Errorf(exit.Unavailable, "%w", err)
	}
	server := &http.Server{Handler: metricsHandler(a.API()), ReadHeaderTimeout: 5 * time.Second, WriteTimeout: 30 * time.Second}
	a.Note("metrics are served at http://%s/metrics", l.Addr())
	stop := context.AfterFunc(ctx, func() {
		wait, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = server.Shutdown(wait) // remaining clients are cut off
	})
	defer stop()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// metricsHandler answers each request with the state of that moment. Without a
// daemon that is an error, which Prometheus shows as a target that is down.
func metricsHandler(daemon *api.Client) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		st, err := measured(r.Context(), daemon)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", api.MetricsType)
		_, _ = w.Write(st.Metrics()) // the reader went away
	})
	return mux
}

// measured is the status with the connections of virtual servers, which only their directors know.
func measured(ctx context.Context, daemon *api.Client) (*api.Status, error) {
	st, err := daemon.Status(ctx)
	if err == nil && len(st.VirtualServers) > 0 {
		st.VirtualServers, err = daemon.VirtualServers(ctx, "")
	}
	return st, err
}
