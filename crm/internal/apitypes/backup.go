package apitypes

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// BackupFormat is the version of a backup's form. A binary reads its own and all earlier
// ones.
const BackupFormat = 1

// Backup is what people have set in a cluster, in one file: the configuration, what was
// asked of nodes and resources, lasting attributes, and the audit.
type Backup struct {
	Format  int             `json:"holdfast-backup"`
	Cluster string          `json:"cluster"`
	ID      string          `json:"id"`
	Taken   time.Time       `json:"taken"`
	Index   uint64          `json:"index"`
	Sum     string          `json:"sha256"` // of the content without white space
	Content json.RawMessage `json:"content"`

	ACLs bool `json:"acls,omitempty"` // its acl blocks were enforced

	Secrets        map[string][]byte `json:"secrets,omitempty"`         // unencrypted values, only on request; the command line encrypts them
	OmittedSecrets []string          `json:"omitted-secrets,omitempty"` // names of the secrets whose values are not included

	FailedRollouts []string `json:"failed-rollouts,omitempty"` // why the nodes did not use parts of the saved configuration
}

// String says which backup it is.
func (b *Backup) String() string {
	return fmt.Sprintf("the backup of cluster %s taken at %s", plain.OneLine(b.Cluster), b.Taken.Format(time.RFC3339))
}

func Checksum(content []byte) (string, error) {
	var b bytes.Buffer
	if err := json.Compact(&b, content); err != nil {
		return "", err
	}
	sum := sha256.Sum256(b.Bytes())
	return hex.EncodeToString(sum[:]), nil
}

// Open checks a backup and returns what it holds.
func (b *Backup) Open() (*state.State, error) {
	switch {
	case b.Format == 0:
		return nil, Errorf(BadRequest, "this is not a cluster backup")
	case b.Format > BackupFormat:
		return nil, Errorf(BadRequest, "the backup has format %d, and this version reads up to %d: use the newer version that wrote it", b.Format, BackupFormat)
	}
	if sum, err := Checksum(b.Content); err != nil || sum != b.Sum {
		return nil, Errorf(BadRequest, "the backup is damaged: its checksum does not match")
	}
	s, err := state.Restore(b.Content)
	if err != nil {
		return nil, Errorf(BadRequest, "the backup cannot be used: %v", err)
	}
	return s, nil
}
