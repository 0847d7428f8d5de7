package enroll

import (
	"context"
	"os"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// receive saves $2 bytes of standard input as $file. A lost connection looks like the end of the input,
// so the size is checked.
const receive = `
trap 'rm -f "$file"' EXIT
trap 'exit 1' HUP PIPE TERM
cat >"$file"
[ "$(wc -c <"$file")" -eq "$2" ] || { echo the copy is incomplete >&2; exit 1; }
`

// installers has a script for each format. A binary is tried beside its destination $1, because temporary
// directories are often mounted noexec. apt waits for its lock, which automatic upgrades hold on new machines.
var installers = map[string]string{
	"":    `mkdir -p "${1%/*}"; file=$(mktemp "$1.XXXXXX")` + receive + `chmod 755 "$file"; "$file" version; sync "$file"; mv "$file" "$1"; sync "${1%/*}"`,
	"deb": `file=$(mktemp /var/tmp/holdfast-XXXXXX.deb)` + receive + `chmod 644 "$file"; DEBIAN_FRONTEND=noninteractive apt-get -qy -o DPkg::Lock::Timeout=300 --no-remove install "$file"`,
	"rpm": `file=$(mktemp /var/tmp/holdfast-XXXXXX.rpm)` + receive + `rpm -U --replacepkgs "$file"`,
}

// Install copies the step's file to the machine and installs it.
func (h *Host) Install(ctx context.Context, s Step) error {
	file, err := os.Open(s.Install)
	if err != nil {
		return exit.Errorf(exit.NoInput, "%w", err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return exit.Errorf(exit.NoInput, "%w", err)
	}
	_, err = h.run(ctx, file, installers[s.format], s.Program, strconv.FormatInt(info.Size(), 10))
	return err
}

// Join makes the machine a member and starts its daemon. It discards the keys of an unfinished join,
// because the cluster has revoked them if that member was removed since.
func (h *Host) Join(ctx context.Context, s Step, token string) error {
	_, err := h.run(ctx, strings.NewReader(token), `rm -f `+identityDir+`/applicant.pem; "$1" -o json cluster join - --name="$2" --address="$3"`,
		s.Program, s.Node, strings.Join(s.Addresses, ","))
	return err
}

// Start enables and starts the daemon of a member.
func (h *Host) Start(ctx context.Context, s Step) error {
	_, err := h.run(ctx, nil, `systemctl cat holdfast >/dev/null 2>&1 || "$1" unit --install; systemctl -q enable --now holdfast`, s.Program)
	return err
}
