package lab

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
)

// EmulatedTimeout is the failure-timeout of emulated machines. With the default, a busy one would be fenced.
const EmulatedTimeout = "15s"

// timeoutDocument holds the lab's cluster block, until the user applies another one.
const timeoutDocument = "lab-cluster.hcl"

// setFailureTimeout raises the failure-timeout of a new cluster if its machines are emulated.
func (k *keeper) setFailureTimeout(ctx context.Context, node string) error {
	if k.options.VM == nil || k.options.VM.Accel != vm.TCG {
		return nil
	}
	text := fmt.Sprintf("# Emulated machines can be silent for seconds.\ncluster %q {\n  failure-timeout = %q\n}\n", k.options.clusterOf(node), EmulatedTimeout)
	return k.apply(ctx, node, Home+"/"+timeoutDocument, text)
}

// YieldClusterBlock returns a document that removes the lab's cluster block, if one of docs has its own.
// A configuration can have only one such block.
func (c *Client) YieldClusterBlock(ctx context.Context, docs []config.Document) (*config.Document, error) {
	if !slices.ContainsFunc(docs, hasClusterBlock) || slices.ContainsFunc(docs, func(d config.Document) bool { return d.Name == timeoutDocument }) {
		return nil, nil
	}
	s, err := c.Machines(ctx)
	if err != nil || s.Accel != vm.TCG {
		return nil, err
	}
	return &config.Document{Name: timeoutDocument, Text: []byte("# The cluster block is in another document.\n")}, nil
}

func hasClusterBlock(doc config.Document) bool {
	file, _ := hclsyntax.ParseConfig(doc.Text, doc.Name, hcl.InitialPos) // the cluster reports syntax errors
	body, ok := file.Body.(*hclsyntax.Body)
	return ok && slices.ContainsFunc(body.Blocks, func(b *hclsyntax.Block) bool { return b.Type == "cluster" })
}
