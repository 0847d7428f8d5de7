package callback

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/cib"
)

// exitInvalid is the exit code for a configuration that is not valid.
const exitInvalid = 78

// crmVerify is crm_verify(8): 'crm configure verify' for the cluster, and for a CIB the checks
// of 'crm import' and 'crm validate'.
func crmVerify(ctx context.Context, c *call) error {
	c.declareSource()
	c.declare("xml-text X=", "read the CIB from this text")
	verbose := c.flags.CountP("verbose", "V", "print warnings too")
	c.replaced("cibadmin --query prints the CIB", "save-xml S=")
	if err := c.parse(); err != nil {
		return err
	}
	source, err := c.source()
	if err != nil {
		return err
	}
	errs := c.errs
	var findings bytes.Buffer
	c.errs = &findings
	if source == "live-check" {
		err = c.run(ctx, crmLine{args: []string{"configure", "verify"}, out: &findings})
	} else {
		err = c.verifyFile(ctx, source, &findings)
	}
	if c.errs = errs; err != nil || *verbose > 0 {
		_, _ = findings.WriteTo(errs) // there is nowhere else to say it
	}
	if errors.Is(err, exited(exitInvalid)) {
		fmt.Fprintln(errs, "Errors found during check: config not valid")
	}
	return err
}

func (c *call) verifyFile(ctx context.Context, source string, findings io.Writer) error {
	text, _, err := c.readSource(source)
	if err != nil {
		return err
	}
	var hcl bytes.Buffer
	err = c.run(ctx, crmLine{args: []string{"import", "-"}, input: bytes.NewReader(text), out: &hcl})
	if err != nil {
		return err
	}
	return c.run(ctx, crmLine{args: []string{"validate", "--alone", "-"}, input: &hcl, out: findings})
}

// declareSource adds the flags that say which CIB is meant.
func (c *call) declareSource() {
	c.declare("live-check L", "use the running cluster")
	c.declare("xml-file x=", "read this CIB")
	c.declare("xml-pipe p", "read a CIB from standard input")
}

// source is the one of those flags that was given.
func (c *call) source() (string, error) {
	source, err := c.oneOf("live-check", "xml-file", "xml-pipe", "xml-text")
	if err == nil && source == "" {
		err = usage("specify --live-check or --xml-file")
	}
	return source, err
}

// readSource reads a CIB that is not the cluster's, as it is written and as a document.
func (c *call) readSource(source string) ([]byte, *cib.Document, error) {
	var in io.Reader = os.Stdin
	name := "standard input"
	switch value := c.flags.Lookup(source).Value.String(); {
	case source == "xml-text":
		in, name = strings.NewReader(value), "--xml-text"
	case source == "xml-file" && value != "-":
		file, err := os.Open(value)
		if err != nil {
			return nil, nil, err
		}
		defer file.Close()
		in, name = file, value
	}
	var text bytes.Buffer
	doc, err := cib.Read(io.TeeReader(in, &text), name)
	return text.Bytes(), doc, err
}
