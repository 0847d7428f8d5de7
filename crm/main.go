// Command crm is the single binary of the Holdfast cluster manager. It contains the daemon, the interactive
// shell and all administration commands.
package main

import (
	"os"

	"github.com/holdfast-ha/holdfast/crm/cli"
)

func main() {
	os.Exit(cli.Main(os.Args, os.Stdin, os.Stdout, os.Stderr))
}
