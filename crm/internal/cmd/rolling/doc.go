// Package rolling has "crm roll".
package rolling

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// Roll is "crm roll".
func Roll(*console.App) *cobra.Command { return &cobra.Command{Use: "roll"} }
