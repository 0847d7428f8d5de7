package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
)

// newVersion is "crm version".
func newVersion(app *App) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of this program",
		Example: "  crm version",
		Args:    noArguments,
		RunE: func(*cobra.Command, []string) error {
			v := struct {
				Version string `json:"version"`
				Go      string `json:"go"`
				System  string `json:"system"`
			}{version(), runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH}
			return app.show(v, func() string { return fmt.Sprintf("crm %s (%s, %s)\n", v.Version, v.Go, v.System) })
		},
	}
}

// version is the one that the linker has set. Without that it is the module's, which go install and a
// build in a checkout record in the binary.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || !strings.HasSuffix(Version, "-devel") || !strings.HasPrefix(info.Main.Version, "v") {
		return Version
	}
	return info.Main.Version
}
