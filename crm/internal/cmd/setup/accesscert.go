package setup

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// credentialCommands are the commands of "crm access" for certificates and sessions.
func credentialCommands(app *console.App) []*cobra.Command {
	return []*cobra.Command{
		newAccessCA(app), newAccessIssue(app), newAccessCertificates(app), newAccessRevoke(app), newAccessToken(app), newAccessSignOut(app),
	}
}

func newAccessCA(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "ca",
		Short: "Print the CA certificate that browsers and curl should trust",
		Long: `Print the certificate of the CA that signs the nodes' HTTPS certificates. It is valid only for
the addresses of the current nodes and for remote-names in the cluster block, so it cannot
vouch for other sites. Import it again after adding a node or a name.`,
		Example: "  crm access ca > holdfast-ca.pem",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			client := app.NewClient()
			defer client.Close()
			a, err := client.Authority(cmd.Context())
			switch {
			case err != nil:
				return err
			case app.Output == console.JSON:
				return app.PrintJSON(a)
			}
			return app.PrintAsIs("%s", plain.Text(a.Certificate))
		},
	}
}

// issueFlags are those of "crm access issue".
type issueFlags struct {
	roles         []string
	lasts         time.Duration
	file, request string
	browser       string // the path of the PKCS #12 file
}

// issued is what "crm access issue" prints.
type issued struct {
	api.CertificateInfo
	File     string `json:"file"`
	PKCS12   string `json:"pkcs12,omitempty"`
	Password string `json:"pkcs12-password,omitempty"`
}

func newAccessIssue(app *console.App) *cobra.Command {
	f := issueFlags{lasts: api.DefaultCertificate}
	cmd := &cobra.Command{
		Use:   "issue NAME [--role ROLE[,ROLE…]]",
		Short: "Issue a client certificate",
		Long: `Create a key and a client certificate, and write them to NAME.pem with the CA certificate and the
nodes' addresses. Use that file with 'crm --certificate' or curl. A role is look, operate,
configure, all, site, or the name of an acl_role block. A certificate without a role can access
only the spaces that list NAME among their clients, and ZooKeeper's tls-port.

--browser also writes a PKCS #12 file and prints its password. With --csr the key stays
with its owner, who appends it to the file; name and roles are not taken from the request.`,
		Example:           "  crm access issue alice --role operate\n  crm access issue bob --role look --browser bob.p12\n  crm access issue deploy --role configure --for 365d --csr deploy.csr",
		Args:              console.Takes(1, 1, "a name"),
		ValidArgsFunction: console.CompleteOne(app.Offer(certificateNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.file == "" {
				f.file = args[0] + ".pem"
			}
			if err := f.check(args[0], app.Force); err != nil {
				return err
			}
			out, err := issueCertificate(cmd.Context(), app, args[0], f)
			if err != nil {
				return err
			}
			return app.Show(out, out.text)
		},
	}
	cmd.Flags().StringSliceVar(&f.roles, "role", nil, "the roles that the certificate grants")
	cmd.Flags().Var((*console.Duration)(&f.lasts), "for", "how long the certificate is valid")
	cmd.Flags().StringVar(&f.file, "file", "", "write to this file instead of NAME.pem")
	cmd.Flags().StringVar(&f.request, "csr", "", "sign the key of this certificate request")
	cmd.Flags().StringVar(&f.browser, "browser", "", "also write this PKCS #12 file, which browsers import")
	_ = cmd.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(append(slices.Clone(roles), "site"), console.WordsOnly)) // the flag exists
	return cmd
}

// check finds what it can before a certificate is registered.
func (f issueFlags) check(name string, replace bool) error {
	switch err := identity.CheckName("name", name); {
	case err != nil:
		return exit.Errorf(exit.Usage, "%w", err)
	case f.request != "" && f.browser != "":
		return exit.Errorf(exit.Usage, "--browser needs the private key, which is not available with --csr")
	case f.file == f.browser:
		return exit.Errorf(exit.Usage, "--browser needs a file of its own, separate from the PEM certificate file")
	}
	for _, path := range []string{f.file, f.browser} {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !replace {
			return exit.Refuse(exit.Exists, clicodes.FileExists, "%s exists: replace it with -F", path)
		}
	}
	return nil
}

func issueCertificate(ctx context.Context, a *console.App, name string, f issueFlags) (*issued, error) {
	seconds, err := wholeSeconds(f.lasts)
	if err != nil {
		return nil, err
	}
	var request, key []byte
	if f.request == "" {
		request, key, err = newKeyAndRequest()
	} else {
		request, err = console.ReadFile(f.request)
	}
	if err != nil {
		return nil, err
	}
	client := a.NewClient()
	defer client.Close()
	cert, err := client.IssueCertificate(ctx, api.CertificateRequest{Name: name, Roles: f.roles, For: seconds, Request: string(api.CleanPEM(console.AsWritten(request)))})
	if err != nil {
		return nil, err
	}
	out, text := &issued{CertificateInfo: cert.CertificateInfo, File: f.file, PKCS12: f.browser}, cert.File(key)
	if err = a.WriteFile(f.file, text, 0o600); err == nil && f.browser != "" {
		out.Password = rand.Text()
		err = writePKCS12(a, f.browser, text, out.Password)
	}
	if err != nil {
		return nil, exit.Errorf(exit.CannotCreate, "%w; the certificate was registered anyway; to revoke it: crm access revoke %s", err, cert.ID)
	}
	for _, c := range cert.Others {
		a.Note("note: the earlier certificate of %s with the role %s stays valid until you run: crm access revoke %s", c.Name, cmp.Or(strings.Join(c.Roles, ", "), "none"), c.ID)
	}
	return out, nil
}

func grants(roles []string) string {
	if len(roles) == 0 {
		return "for store access only"
	}
	return "role " + strings.Join(roles, ", ")
}

func (i *issued) text() string {
	text := fmt.Sprintf("wrote %s: certificate %s of %s, %s, valid until %s\n", i.File, i.ID, i.Name, grants(i.Roles), i.Expires.Local().Format("2006-01-02 15:04 MST"))
	if i.PKCS12 != "" {
		text += fmt.Sprintf("wrote %s, with the password %s\n", i.PKCS12, i.Password)
	}
	return plain.Text(text)
}

// newKeyAndRequest returns both as PEM. The key is P-256, which every browser can use.
func newKeyAndRequest() (request, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if request, err = x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, private); err != nil {
		return nil, nil, err
	}
	key, err = x509.MarshalPKCS8PrivateKey(private)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: request}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), err
}

// browserFormat has 3DES and SHA-1, since Apple's keychain takes AES for a wrong password up to macOS 14.
// Its weak derivation of keys does no harm: the password has 130 random bits.
var browserFormat = pkcs12.LegacyDES

// writePKCS12 converts the text of a certificate file. It leaves the authority out: trusting
// that is a step of its own.
func writePKCS12(a *console.App, path string, file []byte, password string) error {
	r, err := api.ParseRemote(file)
	if err != nil {
		return err
	}
	data, err := browserFormat.Encode(r.Certificate.PrivateKey, r.Certificate.Leaf, nil, password)
	if err != nil {
		return err
	}
	return a.WriteFile(path, data, 0o600)
}

func newAccessCertificates(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "certificates",
		Short:   "List the client certificates",
		Example: "  crm access certificates",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := app.API().Certificates(cmd.Context())
			if err != nil {
				return err
			}
			return app.ShowAsIs(list, func() string {
				if len(list) == 0 {
					return "no client certificates: 'crm access issue' creates one\n"
				}
				rows := [][]string{{"NAME", "ID", "ROLES", "STATE", "EXPIRES", "ISSUED BY"}}
				for _, c := range list {
					rows = append(rows, []string{c.Name, c.ID, strings.Join(c.Roles, ","), c.State, c.Expires.Local().Format("2006-01-02 15:04"), c.Author})
				}
				return console.Table(rows)
			})
		},
	}
}

func newAccessRevoke(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "revoke NAME|ID",
		Short: "Revoke client certificates",
		Long: `Permanently revoke one certificate by id, or all certificates with a name. Its open streams are
closed, and the sign-in links, sessions and tokens created with it become invalid. Certificates
that were issued with it stay valid.`,
		Example:           "  crm access revoke alice\n  crm access revoke 3f9c01d27ab4",
		Args:              console.Takes(1, 1, "a name or an id"),
		ValidArgsFunction: console.CompleteOne(app.Offer(certificateNames)),
		RunE: func(cmd *cobra.Command, args []string) error {
			change, err := app.API().Revoke(cmd.Context(), args[0])
			if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.NoSuch {
				e.Message += "; 'crm access sign-out' revokes the sign-in links and tokens of a user"
			}
			return app.ShowChange(change, err)
		},
	}
}

func certificateNames(ctx context.Context, a *console.App, _ []string) (names []string) {
	list, _ := a.API().Certificates(ctx) // without an answer there is nothing to offer
	for _, c := range list {
		if c.State == "valid" {
			names = append(names, c.Name)
		}
	}
	return slices.Compact(names)
}
