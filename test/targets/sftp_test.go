package targets_test

import (
	"encoding/pem"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"testing"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
	"github.com/rookerydb/rookery/test/thirdparty"
)

func TestSFTP_SignsInWithKeys(t *testing.T) {
	dest := sftpServer.newDestination(t)
	tryPut := func(change func(*objstore.SFTPSettings)) error {
		s := *dest.SFTP
		change(&s)
		return putBytes(t, openTarget(t, testOptions(), objstore.Destination{SFTP: &s}), "file", nil)
	}
	other := newEd25519Key()

	// Any of the host's keys may be pinned, and one match among several pinned keys is enough.
	must(t, tryPut(func(s *objstore.SFTPSettings) {
		s.HostKeyFingerprint = other.fingerprint() + ", " + secondHostKey.fingerprint()
	}))
	wantError[*objstore.InvalidError](t, tryPut(func(s *objstore.SFTPSettings) { s.HostKeyFingerprint = other.fingerprint() }),
		hostKey.fingerprint(), secondHostKey.fingerprint(), other.fingerprint(), "Another server")
	wantError[*objstore.InvalidError](t, tryPut(func(s *objstore.SFTPSettings) { s.HostKeyFingerprint = "" }),
		hostKey.fingerprint(), "set SftpSettings.HostKeyFingerprint")

	wantError[*objstore.RefusedError](t, tryPut(func(s *objstore.SFTPSettings) { s.PrivateKey = other.privatePEM }), "sign in", "PrivateKey")
	wantError[*objstore.InvalidError](t, tryPut(func(s *objstore.SFTPSettings) { s.PrivateKey = "hunter2" }), "text of a private key file")
	block, err := ssh.MarshalPrivateKeyWithPassphrase(userKey.private, "", []byte("hunter2"))
	must(t, err)
	dest.SFTP.PrivateKey = string(pem.EncodeToMemory(block))
	must(t, tryPut(func(s *objstore.SFTPSettings) { s.PrivateKeyPassphrase = "hunter2" }))
	wantError[*objstore.InvalidError](t, tryPut(func(*objstore.SFTPSettings) {}), "PrivateKeyPassphrase")
}

// startPasswordServer starts an in-process SFTP server, because OpenSSH accepts only the passwords
// of real accounts. This server has no fsync, and its rename overwrites existing files. attempts
// counts the passwords that it receives.
func startPasswordServer(t *testing.T, attempts *atomic.Int32) objstore.Destination {
	t.Helper()
	config := &ssh.ServerConfig{PasswordCallback: func(_ ssh.ConnMetadata, password []byte) (*ssh.Permissions, error) {
		if attempts.Add(1); string(password) != "hunter2" {
			return nil, errors.New("wrong")
		}
		return nil, nil
	}}
	config.AddHostKey(secondHostKey)
	l, home := thirdparty.Listen(t), t.TempDir()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go serveSFTP(conn, config, home)
		}
	}()
	return objstore.Destination{SFTP: &objstore.SFTPSettings{
		Host: "127.0.0.1", Port: addressPort(l.Addr().String()), UserName: "ada", Password: "hunter2",
		HostKeyFingerprint: secondHostKey.fingerprint(), RemoteFolderName: "backups",
	}}
}

// serveSFTP serves one SSH connection. It assumes that the first request on each channel asks for
// the SFTP subsystem, and grants it.
func serveSFTP(conn net.Conn, config *ssh.ServerConfig, home string) {
	defer conn.Close()
	_, channels, requests, err := ssh.NewServerConn(conn, config)
	if err != nil {
		return
	}
	go ssh.DiscardRequests(requests)
	for offered := range channels {
		channel, requests, err := offered.Accept()
		if err != nil || (<-requests).Reply(true, nil) != nil {
			return
		}
		if server, err := sftp.NewServer(channel, sftp.WithServerWorkingDirectory(home)); err == nil {
			_ = server.Serve() // returns when the client disconnects
		}
	}
}

func TestSFTP_SendsItsPasswordOnlyToThePinnedHost(t *testing.T) {
	var attempts atomic.Int32
	dest := startPasswordServer(t, &attempts)
	for _, dest.SFTP.HostKeyFingerprint = range []string{"", hostKey.fingerprint()} {
		wantError[*objstore.InvalidError](t, putBytes(t, openTarget(t, testOptions(), dest), "file", nil), secondHostKey.fingerprint())
	}
	if attempts.Load() != 0 {
		t.Fatal("the password was sent to a host whose key is not pinned")
	}
	dest.SFTP.HostKeyFingerprint = secondHostKey.fingerprint()
	must(t, putBytes(t, openTarget(t, testOptions(), dest), "file", nil))

	// A wrong password is tried only once, because servers lock out clients that retry.
	dest.SFTP.Password = "hunter2!"
	wantError[*objstore.RefusedError](t, putBytes(t, openTarget(t, testOptions(), dest), "file", nil), "sftp://ada@127.0.0.1:", "/~/backups", "Password")
	if attempts.Load() != 2 {
		t.Errorf("the server got %d passwords, want 2: the right one and the wrong one, once each", attempts.Load())
	}
}

func TestSFTP_ConformsOnServerWithoutFsync(t *testing.T) {
	if testing.Short() {
		t.Skip("moves megabytes")
	}
	targettest.Run(t, func(t *testing.T) objstore.Target {
		t.Helper()
		return openTarget(t, testOptions(), startPasswordServer(t, new(atomic.Int32)))
	})
}

func TestSFTP_FilesArePrivateUnlessTheyFollowTheUmask(t *testing.T) {
	dest := startPasswordServer(t, new(atomic.Int32))
	dir := t.TempDir()
	dest.SFTP.RemoteFolderName = dir
	mode := func(name string) os.FileMode {
		info, err := os.Stat(dir + "/" + name)
		must(t, err)
		return info.Mode()
	}
	for followUmask, perm := range map[bool]os.FileMode{false: 0o600, true: 0o644} {
		opts := testOptions()
		opts.FollowUmask = followUmask
		name, model := randomName(), randomName()
		must(t, os.WriteFile(dir+"/"+model, nil, perm))
		must(t, putBytes(t, openTarget(t, opts, dest), name, nil))
		if got, want := mode(name), mode(model); got != want {
			t.Errorf("with FollowUmask %v, the mode is %v, want %v", followUmask, got, want)
		}
	}
}
