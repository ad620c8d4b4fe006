package objstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/subprocess"
)

// Session holds what the client of a remote target needs: the destination, the connection and retry
// settings, and the current credentials, which it renews.
type Session struct {
	// Destination is the location of the files, with Subfolder joined to RemoteFolderName. Use the
	// credentials that Do passes, not the ones in here.
	Destination  Destination
	Policy       egress.Policy
	RootCAs      *x509.CertPool
	Backoff      Backoff
	StallTimeout time.Duration
	PartBytes    int64
	FollowUmask  bool

	// configured is the destination as the backup definition gives it, without the values from its
	// secret and its Script. Each renewal starts from it.
	configured Destination
	secrets    redact.Source

	// sem guards the fields below. It is not a mutex, so that a waiter can give up while another
	// call runs the destination's Script to renew the credentials.
	sem         chan struct{}
	current     credentials
	lastRefusal time.Time // when a *RefusedError last caused a renewal
}

// credentials is a Destination whose settings have been completed with the secret named by
// SecretName and with the output of its Script. serial increases with each renewal. renewAt is the
// time at which the credentials are due for renewal. expires is the time at which they become
// invalid, or zero if that is unknown.
type credentials struct {
	Destination
	serial           int
	renewAt, expires time.Time
}

func newSession(ctx context.Context, o Options, d Destination) (*Session, error) {
	sess := &Session{
		Policy: o.Policy, RootCAs: o.RootCAs, Backoff: o.Backoff, configured: d, secrets: o.Secrets, sem: make(chan struct{}, 1),
		FollowUmask: o.FollowUmask,
	}
	sess.StallTimeout, sess.PartBytes = cmp.Or(o.StallTimeout, StallTimeoutDefault), cmp.Or(o.PartBytes, PartBytesDefault)
	var err error
	sess.current, err = sess.fetch(ctx)
	sess.Destination = sess.current.Destination
	return sess, err
}

// Do calls request with the current credentials. If that returns a *RefusedError and the
// credentials can be renewed, Do renews them and calls request once more.
func (sess *Session) Do(ctx context.Context, request func(Destination) error) error {
	used, err := sess.credentials(ctx, -1)
	if err != nil {
		return err
	}
	err = request(used.Destination)
	if _, refused := errors.AsType[*RefusedError](err); !refused {
		return err
	}
	fresh, renewErr := sess.credentials(ctx, used.serial)
	if renewErr != nil || fresh.serial == used.serial {
		return errors.Join(err, renewErr)
	}
	return request(fresh.Destination)
}

// credentials returns the current credentials. It renews them first if they are due for renewal, or
// if the target has refused them and no refusal has caused a renewal within the last
// renewalIntervalMin. Credentials that come from neither a secret nor a script are never renewed.
//
// refusedSerial is the serial number of the credentials that the target refused, or -1 if there was
// no refusal. If it is not the current serial number, another call has already replaced the refused
// credentials.
func (sess *Session) credentials(ctx context.Context, refusedSerial int) (credentials, error) {
	if sess.configured.script() == nil && sess.configured.secretName() == "" {
		return sess.current, ctx.Err()
	}
	select {
	case sess.sem <- struct{}{}:
		defer func() { <-sess.sem }()
	case <-ctx.Done():
		return credentials{}, ctx.Err()
	}
	now := time.Now()
	if refusedSerial == sess.current.serial && now.Sub(sess.lastRefusal) >= renewalIntervalMin {
		sess.lastRefusal = now
	} else if now.Before(sess.current.renewAt) {
		return sess.current, nil
	}
	fresh, err := sess.fetch(ctx)
	switch {
	case err != nil && refusedSerial < 0 && now.Before(sess.current.expires):
		// The old credentials are still valid, so keep using them. The script or the secret store
		// may recover before they expire.
		sess.current.renewAt = now.Add(renewalIntervalMin)
	case err != nil:
		return credentials{}, err
	case fresh.Location() != sess.Destination.Location():
		return credentials{}, Invalidf("GetBackupConfigurationScript now names %s instead of %s: disable and enable the task to move it",
			fresh.Destination, sess.Destination)
	default:
		fresh.serial = sess.current.serial + 1
		sess.current = fresh
	}
	return sess.current, nil
}

// fetch builds credentials from the configured settings, their secret and the output of their
// script. The result is due for renewal halfway to its expiration, but after one second at the
// earliest and after credentialsAgeMax at the latest.
func (sess *Session) fetch(ctx context.Context) (credentials, error) {
	d := sess.configured
	c := credentials{Local: clone(d.Local), S3: clone(d.S3), Azure: clone(d.Azure), SFTP: clone(d.SFTP)}
	if err := c.addSecret(sess.secrets); err != nil {
		return c, err
	}
	if script := d.script(); script != nil {
		if err := c.addScriptOutput(ctx, script); err != nil {
			return c, err
		}
	}
	c.resolve()
	if err := c.validate(); err != nil {
		return c, fmt.Errorf("with what its secret or script provides, %w", err)
	}
	c.appendSubfolder(d.Subfolder)
	now := time.Now()
	c.renewAt = now.Add(credentialsAgeMax)
	if !c.expires.IsZero() {
		c.renewAt = now.Add(max(min(c.expires.Sub(now)/2, credentialsAgeMax), time.Second))
	}
	return c, nil
}

// addSecret looks up the secret that SecretName names, if any, and copies it into the settings. A
// JSON object may set any property. Other text is a single credential, and its form decides which
// one: for Azure, a query string with a signature is a SAS token and anything else an account key;
// for SFTP, a PEM private key is used as such and anything else is a password.
func (c *credentials) addSecret(secrets redact.Source) error {
	name := c.secretName()
	if name == "" {
		return nil
	}
	if secrets == nil {
		return Invalidf("%sSettings.SecretName: there are no secrets here. Give the credentials themselves", c.Kind())
	}
	value, err := secrets.Secret(name)
	if err != nil { // do not wrap err, so that a missing secret is not mistaken for a missing file
		return Invalidf("%sSettings.SecretName: %v", c.Kind(), err)
	}
	switch text := value.Reveal(); {
	case strings.HasPrefix(strings.TrimSpace(text), "{") && json.Valid([]byte(text)):
		if !c.addJSON([]byte(text)) {
			return Invalidf("%[1]sSettings.SecretName: the JSON in secret %[2]q must have properties of %[1]sSettings", c.Kind(), name)
		}
	case c.S3 != nil:
		c.S3.AwsSecretKey = text
	case c.Azure != nil && strings.Contains(text, "sig=") && strings.Contains(text, "&"):
		c.Azure.SasToken = text
	case c.Azure != nil:
		c.Azure.AccountKey = text
	case strings.Contains(text, "PRIVATE KEY-----"):
		c.SFTP.PrivateKey = text
	default:
		c.SFTP.Password = text
	}
	return nil
}

func (c *credentials) addScriptOutput(ctx context.Context, s *Script) error {
	p := subprocess.Program{
		Path: s.Exec, Arguments: s.Arguments, Timeout: cmp.Or(time.Duration(s.TimeoutInMs)*time.Millisecond, programTimeoutDefault),
	}
	output, err := p.Call(ctx, subprocess.Request{Operation: "GetBackupConfiguration", Name: string(c.Kind())}, programOutputBytesMax)
	if err != nil {
		return &UnavailableError{Location: cmp.Or(c.Location(), "the folder"), Err: fmt.Errorf("GetBackupConfigurationScript: %w", err)}
	}
	defer clear(output)
	if !c.addJSON(bytes.TrimPrefix(output, []byte("\ufeff"))) { // PowerShell writes a byte order mark
		return Invalidf("GetBackupConfigurationScript: %q must print one JSON object with properties of %sSettings, and optionally Expiration as an RFC 3339 time",
			s.Exec, c.Kind())
	}
	return nil
}

// addJSON overrides the settings with the properties in text, and reports whether text is valid. It
// does not return the decoder's error, which may quote a secret.
func (c *credentials) addJSON(text []byte) (ok bool) {
	var aws struct { // the output format of a credential_process for the AWS tools
		AccessKeyID, SecretAccessKey, SessionToken string
		Expiration                                 time.Time
	}
	// The settings are a shallow copy, and share their Script with the backup definition. resolve
	// clears that pointer, so that decoding text cannot modify the definition.
	c.resolve()
	settings := map[Kind]any{Local: c.Local, S3: c.S3, Azure: c.Azure, SFTP: c.SFTP}[c.Kind()]
	if json.Unmarshal(text, &aws) != nil || json.Unmarshal(text, settings) != nil {
		return false
	}
	if c.expires = aws.Expiration; c.S3 != nil && aws.AccessKeyID != "" {
		c.S3.AwsAccessKey, c.S3.AwsSecretKey, c.S3.AwsSessionToken = aws.AccessKeyID, aws.SecretAccessKey, aws.SessionToken
	}
	return true
}

// resolve makes the settings self-contained by clearing Script and SecretName. It also takes the
// expiration time from an Azure SAS token.
func (c *credentials) resolve() {
	switch {
	case c.S3 != nil:
		c.S3.Script, c.S3.SecretName = nil, ""
	case c.Azure != nil:
		c.Azure.Script, c.Azure.SecretName = nil, ""
		token, _ := url.ParseQuery(strings.TrimPrefix(c.Azure.SasToken, "?"))
		if expires, err := time.Parse(time.RFC3339, token.Get("se")); err == nil && c.expires.IsZero() {
			c.expires = expires
		}
	case c.SFTP != nil:
		c.SFTP.Script, c.SFTP.SecretName = nil, ""
	default:
		c.Local.Script = nil
	}
}

// appendSubfolder appends dir to the RemoteFolderName of a remote target. It leaves a local folder
// unchanged, because Options.Open appends the subfolder after it has resolved the path.
func (c *credentials) appendSubfolder(dir string) {
	join := func(folder *string) {
		if *folder == "" {
			*folder = dir
		} else {
			*folder = joinLocation(*folder, dir)
		}
	}
	switch {
	case c.S3 != nil:
		join(&c.S3.RemoteFolderName)
	case c.Azure != nil:
		join(&c.Azure.RemoteFolderName)
	case c.SFTP != nil:
		join(&c.SFTP.RemoteFolderName)
	}
}
