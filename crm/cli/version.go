package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// newVersion is "crm version".
func newVersion(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of this program",
		Example: "  crm version",
		Args:    console.NoArguments,
		RunE: func(*cobra.Command, []string) error {
			v := struct {
				Version string `json:"version"`
				Go      string `json:"go"`
				System  string `json:"system"`
			}{Version, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH}
			return app.Show(v, func() string { return fmt.Sprintf("crm %s (%s, %s)\n", v.Version, v.Go, v.System) })
		},
	}
}

// learnVersion gives a binary whose version the linker has not set that of the module, which go
// install and a build in a checkout record in it.
func learnVersion() {
	if info, ok := debug.ReadBuildInfo(); ok && strings.HasSuffix(Version, "-devel") && strings.HasPrefix(info.Main.Version, "v") {
		Version = info.Main.Version
	}
}
