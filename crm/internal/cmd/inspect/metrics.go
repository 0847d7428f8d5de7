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
		Long: `Print the state of the cluster in the Prometheus text format: nodes, resources, links,
fencing, replication and overall health, plus this node's load, memory, disks and
interfaces. Each node reports its own view, even without quorum.

With --listen, the metrics are served at /metrics until the program is stopped. With
metrics-port in the cluster block, the daemons serve them directly.`,
		Example: "  crm metrics\n  crm metrics --listen :9664",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if address != "" {
				return serveMetrics(cmd.Context(), app, address)
			}
			text, err := app.API().Metrics(cmd.Context())
			if err != nil {
				return err
			}
			return app.PrintAsIs("%s", text)
		},
	}
	cmd.Flags().StringVar(&address, "listen", "", "serve the metrics at this ADDRESS:PORT")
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
		text, err := daemon.Metrics(r.Context())
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", api.MetricsType)
		_, _ = w.Write(text) // the reader went away
	})
	return mux
}
