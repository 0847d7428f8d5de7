// Package remote has the commands that run programs and copy files on many nodes.
package remote

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// Run is "crm run".
func Run(*console.App) *cobra.Command { return &cobra.Command{Use: "run"} }

// Copy is "crm cp".
func Copy(*console.App) *cobra.Command { return &cobra.Command{Use: "cp"} }

// Get is "crm get".
func Get(*console.App) *cobra.Command { return &cobra.Command{Use: "get"} }

// Diff is "crm diff".
func Diff(*console.App) *cobra.Command { return &cobra.Command{Use: "diff"} }

// ClusterRun is "crm run".
func ClusterRun(*console.App) *cobra.Command { return &cobra.Command{Use: "run"} }

// ClusterCopy is "crm copy".
func ClusterCopy(*console.App) *cobra.Command { return &cobra.Command{Use: "copy"} }

// ClusterDiff is "crm diff".
func ClusterDiff(*console.App) *cobra.Command { return &cobra.Command{Use: "diff"} }
