package sftp

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// hostKeyTypes are tried in turn, because a server presents one key per connection, and a
// fingerprint does not reveal the key's type.
var hostKeyTypes = [][]string{
	{ssh.KeyAlgoED25519},
	{ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521},
	{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256},
}

// errUnknownHostKey aborts a handshake in which the server's host key matches none of the
// configured fingerprints. login then tries the next key type.
var errUnknownHostKey = errors.New("unknown host key")

// login opens an authenticated connection. It connects once per entry of hostKeyTypes until the
// server presents a key with a configured fingerprint, and leaves that entry's index in
// f.hostKeyType for the next login. The caller must hold f.sem.
func (f *Folder) login(ctx context.Context, s *objstore.SFTPSettings) (*connection, error) {
	methods, err := authMethods(s)
	if err != nil {
		return nil, err
	}
	var presentedKeys []string
	config := ssh.ClientConfig{User: s.UserName, Auth: methods, HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
		if slices.Contains(s.Fingerprints(), ssh.FingerprintSHA256(key)) {
			return nil
		}
		presentedKeys = append(presentedKeys, fmt.Sprintf("%s (%s)", ssh.FingerprintSHA256(key), key.Type()))
		return errUnknownHostKey
	}}
	for range hostKeyTypes {
		config.HostKeyAlgorithms = hostKeyTypes[f.hostKeyType]
		conn, err := f.connect(ctx, s.Address(), config)
		mismatch, _ := errors.AsType[*ssh.AlgorithmNegotiationError](err)
		switch {
		case err == nil:
			return conn, nil
		case errors.Is(err, errUnknownHostKey), mismatch != nil && mismatch.What == "host key":
			f.hostKeyType = (f.hostKeyType + 1) % len(hostKeyTypes)
		case mismatch != nil:
			return nil, objstore.Invalidf("%s offers no supported algorithm for %s: update the SSH server", f.Location(), mismatch.What)
		case strings.Contains(err.Error(), "unable to authenticate"): // the library has no error type for this
			return nil, &objstore.RefusedError{
				Location: f.Location(), Action: "sign in", Reason: "check UserName, and Password or PrivateKey",
			}
		default:
			return nil, err
		}
	}
	return nil, f.hostKeyError(s, strings.Join(presentedKeys, ", "))
}

// hostKeyError returns the error for a server that presented no accepted host key. presentedKeys
// lists the fingerprints and types of the keys that it did present.
func (f *Folder) hostKeyError(s *objstore.SFTPSettings, presentedKeys string) error {
	switch {
	case presentedKeys == "":
		return objstore.Invalidf("%s has no host key of a supported type: give it an Ed25519 key", f.Location())
	case s.HostKeyFingerprint == "":
		return objstore.Invalidf("%s shows the host key %s. Compare it with what ssh-keygen -l prints on that "+
			"server, then set SftpSettings.HostKeyFingerprint to it",
			f.Location(), presentedKeys)
	}
	return objstore.Invalidf("%s shows the host key %s, but SftpSettings.HostKeyFingerprint is %s. Another server may be answering in its place: "+
		"change the fingerprint only if you know that the key was replaced", f.Location(), presentedKeys, s.HostKeyFingerprint)
}

func authMethods(s *objstore.SFTPSettings) (methods []ssh.AuthMethod, err error) {
	if s.PrivateKey != "" {
		signer, err := ssh.ParsePrivateKey([]byte(s.PrivateKey))
		if _, encrypted := errors.AsType[*ssh.PassphraseMissingError](err); encrypted {
			if signer, err = ssh.ParsePrivateKeyWithPassphrase([]byte(s.PrivateKey), []byte(s.PrivateKeyPassphrase)); err != nil {
				return nil, objstore.Invalidf("SftpSettings.PrivateKey is encrypted, and PrivateKeyPassphrase does not decrypt it")
			}
		}
		if err != nil {
			return nil, objstore.Invalidf("SftpSettings.PrivateKey must be the text of a private key file, including the -----BEGIN line and all line breaks")
		}
		methods = append(methods, ssh.PublicKeys(signer))
	}
	// servers that use PAM often accept a password only through keyboard-interactive authentication
	if s.Password != "" {
		methods = append(methods, ssh.Password(s.Password),
			ssh.KeyboardInteractive(func(_, _ string, questions []string, _ []bool) ([]string, error) {
				return slices.Repeat([]string{s.Password}, len(questions)), nil
			}))
	}
	return methods, nil
}

// connect makes one attempt to connect and log in with config.
func (f *Folder) connect(ctx context.Context, address string, config ssh.ClientConfig) (*connection, error) {
	netConn, err := f.session.Policy.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c := &connection{netConn: netConn, stallTimeout: f.session.StallTimeout}
	c.stallTimer = time.AfterFunc(c.stallTimeout, func() { c.fail(fmt.Errorf("the connection stalled for %v", c.stallTimeout)) })
	defer c.stallTimer.Stop()
	defer context.AfterFunc(ctx, func() { c.fail(ctx.Err()) })()
	if err := c.start(address, &config); err != nil {
		c.fail(err)
		c.close()
		return nil, c.failure()
	}
	return c, nil
}
