package setup

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

func newClusterStop(*console.App) *cobra.Command { return &cobra.Command{Use: "stop"} }
