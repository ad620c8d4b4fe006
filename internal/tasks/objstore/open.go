package objstore

import (
	"cmp"
	"context"
	"crypto/x509"
	"path/filepath"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// Connector opens a remote target. Outside of tests it is remote.Connect.
type Connector func(ctx context.Context, session *Session) (Target, error)

// Options holds a node's restrictions and resources for targets. The zero value opens any local
// folder.
type Options struct {
	FS           vfs.FS         // for local folders; nil means the operating system's
	LocalRoot    string         // if set, folders must be inside it, and relative paths start there
	Programs     []string       // the executables that a destination's Script may name in Exec
	Secrets      redact.Source  // looks up the SecretName in a destination's settings; may be nil
	Connect      Connector      // if nil, only local folders can be opened
	Policy       egress.Policy  // restricts the addresses that any connection may go to
	RootCAs      *x509.CertPool // nil means the system's
	Backoff      Backoff        // for remote targets
	StallTimeout time.Duration  // 0 means StallTimeoutDefault
	// PartBytes is the part size of large uploads. 0 means PartBytesDefault. S3 requires at least 5
	// MiB.
	PartBytes int64
	// FollowUmask leaves the permissions of new files in local folders and on SFTP servers to the
	// umask. By default only their owner has access.
	FollowUmask bool
}

// Check rejects a destination that is invalid or that this node does not allow. It runs no script
// and makes no connection.
func (o Options) Check(d Destination) error {
	return cmp.Or(d.validate(), o.checkAllowed(d), d.checkHostKey())
}

func (o Options) checkAllowed(d Destination) error {
	switch script := d.script(); {
	case script != nil && !slices.Contains(o.Programs, script.Exec):
		return Invalidf("%sSettings.GetBackupConfigurationScript: this server may not run %q. Add it to the setting Backup.AllowedPrograms of each node",
			d.Kind(), script.Exec)
	case d.Kind() == Local && script == nil && d.Local != nil:
		_, err := o.resolveLocalFolder(d.Local.FolderPath)
		return err
	}
	return nil
}

// resolveLocalFolder resolves dir against LocalRoot, and rejects a folder outside of it.
func (o Options) resolveLocalFolder(dir string) (string, error) {
	if o.LocalRoot == "" {
		return dir, nil
	}
	root, err := filepath.Abs(o.LocalRoot)
	if err != nil {
		return "", err
	}
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(root, dir)
	}
	if rel, err := filepath.Rel(root, dir); err != nil || !filepath.IsLocal(rel) {
		return "", Invalidf("the folder %q is outside Backup.LocalRootPath: choose one in %q", dir, root)
	}
	return dir, nil
}

// Open opens a destination, and can be used as an Opener. It runs the destination's Script, if
// there is one, but connects only when the target is used. Unlike Check, it accepts an SFTP
// destination without a host key fingerprint, so that connecting can report the server's key.
// Remote targets retry failed calls by themselves.
func (o Options) Open(ctx context.Context, d Destination) (Target, error) {
	if err := cmp.Or(d.validate(), o.checkAllowed(d)); err != nil {
		return nil, err
	}
	session, err := newSession(ctx, o, d)
	if err != nil {
		return nil, err
	}
	switch {
	case d.Kind() == Local:
		dir, err := o.resolveLocalFolder(session.Destination.Local.FolderPath)
		if err != nil {
			return nil, err
		}
		fsys := cmp.Or(o.FS, vfs.OS())
		if o.FollowUmask && fsys == vfs.OS() {
			fsys = umaskFS{fsys}
		}
		return NewFolder(fsys, filepath.Join(dir, d.Subfolder)), nil
	case o.Connect == nil:
		return nil, Invalidf("%s cannot be opened: this program was built without remote backup targets", d)
	}
	t, err := o.Connect(ctx, session)
	if err != nil {
		return nil, err
	}
	return Retry(t, o.Backoff), nil
}
