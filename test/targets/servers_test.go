package targets_test

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"golang.org/x/crypto/ssh"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/remote"
	"github.com/rookerydb/rookery/test/thirdparty"
)

const s3User, s3Secret, azureAccount = "rookery", "not-a-real-secret", "rookery"

var azureKey = base64.StdEncoding.EncodeToString([]byte("not a real key either"))

func testOptions() objstore.Options {
	return objstore.Options{Connect: remote.Connect, Policy: thirdparty.LoopbackOnly(), Backoff: objstore.Backoff{FirstDelay: 5 * time.Millisecond}}
}

func openTarget(t *testing.T, opts objstore.Options, dest objstore.Destination) objstore.Target {
	t.Helper()
	target, err := opts.Open(t.Context(), dest)
	must(t, err)
	t.Cleanup(func() { target.Close() })
	return target
}

// server is one of the real storage servers: MinIO, Azurite or OpenSSH.
type server struct {
	*thirdparty.Server
	partBytes int64 // a small part size for uploads; for S3, the smallest that is allowed
	// create creates an empty bucket, container or folder on the server at address.
	create func(t *testing.T, address string) objstore.Destination
}

var (
	s3Server    = &server{&thirdparty.Server{Name: "S3", Command: minioCommand}, 5 << 20, newBucket}
	azureServer = &server{&thirdparty.Server{Name: "Azure", Command: azuriteCommand}, 100 << 10, newContainer}
	sftpServer  = &server{&thirdparty.Server{Name: "SFTP", Command: sshdCommand}, 20 << 10, newRemoteFolder}
	servers     = []*server{s3Server, azureServer, sftpServer}
)

func TestMain(m *testing.M) {
	defer thirdparty.StopAll()
	m.Run()
}

// forEachServer runs a test against all three servers in parallel.
func forEachServer(t *testing.T, test func(t *testing.T, s *server)) {
	t.Helper()
	for _, s := range servers {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

// newDestination returns an empty destination on the server. It skips the test if the servers are
// not installed.
func (s *server) newDestination(t *testing.T) objstore.Destination {
	t.Helper()
	if os.Getenv("ROOKERY_TARGETS") == "" || testing.Short() {
		t.Skip("needs real servers: run make targets")
	}
	return s.create(t, s.Address(t))
}

// serverCommand returns a command that runs the named program in the directory ROOKERY_TARGETS,
// with only env and PATH in its environment.
func serverCommand(name string, env []string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(os.Getenv("ROOKERY_TARGETS"), name), args...)
	cmd.Env = append(env, "PATH="+os.Getenv("PATH"))
	return cmd
}

func minioCommand(_ *testing.T, dir, port string) *exec.Cmd {
	env := []string{"HOME=" + dir, "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_ROOT_USER=" + s3User, "MINIO_ROOT_PASSWORD=" + s3Secret}
	return serverCommand("minio", env, "server", "--quiet", "--address", "127.0.0.1:"+port, dir+"/data")
}

func s3Client(t *testing.T, address string) *minio.Core {
	t.Helper()
	c, err := minio.NewCore(address, &minio.Options{
		Creds: credentials.NewStaticV4(s3User, s3Secret, ""), Region: "us-east-1", Transport: thirdparty.LoopbackOnly().Transport(nil),
	})
	must(t, err)
	return c
}

func randomName() string { return strings.ToLower(rand.Text()) }

func newBucket(t *testing.T, address string) objstore.Destination {
	t.Helper()
	return newBucketWithOptions(t, address, minio.MakeBucketOptions{})
}

func newBucketWithOptions(t *testing.T, address string, opts minio.MakeBucketOptions) objstore.Destination {
	t.Helper()
	name, client := randomName(), s3Client(t, address)
	// MinIO listens before it is ready
	await(t, "MinIO creates a bucket", func() bool { return client.MakeBucket(t.Context(), name, opts) == nil })
	return objstore.Destination{S3: &objstore.S3Settings{
		CustomServerURL: "http://" + address, BucketName: name, RemoteFolderName: "my backups/é", AwsAccessKey: s3User, AwsSecretKey: s3Secret,
	}}
}

func azuriteCommand(_ *testing.T, dir, port string) *exec.Cmd {
	cmd := serverCommand("azurite-blob", []string{"AZURITE_ACCOUNTS=" + azureAccount + ":" + azureKey},
		"--silent", "--disableTelemetry", "--skipApiVersionCheck", "--location", dir, "--blobHost", "127.0.0.1", "--blobPort", port)
	cmd.Dir = dir
	return cmd
}

func newContainer(t *testing.T, address string) objstore.Destination {
	t.Helper()
	s := &objstore.AzureSettings{
		CustomServerURL: "http://" + address + "/" + azureAccount, AccountName: azureAccount, AccountKey: azureKey,
		StorageContainer: randomName(), RemoteFolderName: "my backups/é",
	}
	key, err := container.NewSharedKeyCredential(azureAccount, azureKey)
	must(t, err)
	client, err := container.NewClientWithSharedKeyCredential(s.CustomServerURL+"/"+s.StorageContainer, key, &container.ClientOptions{
		Transport: httpClient(),
	})
	must(t, err)
	_, err = client.Create(t.Context(), nil)
	must(t, err)
	return objstore.Destination{Azure: s}
}

// sshKey is a host key or a user key.
type sshKey struct {
	ssh.Signer
	private    any
	privatePEM string
}

// newSSHKey takes the results of a function that generates a key, and panics if err is not nil.
func newSSHKey[K any](private K, err error) sshKey {
	signer, err1 := ssh.NewSignerFromKey(private)
	block, err2 := ssh.MarshalPrivateKey(private, "")
	if err := errors.Join(err, err1, err2); err != nil {
		panic(err)
	}
	return sshKey{signer, private, string(pem.EncodeToMemory(block))}
}

func newEd25519Key() sshKey {
	_, private, err := ed25519.GenerateKey(nil)
	return newSSHKey(private, err)
}

func (k sshKey) fingerprint() string { return ssh.FingerprintSHA256(k.PublicKey()) }

// hostKey and secondHostKey are the two host keys of the OpenSSH server, with different algorithms.
// The tests sign in with userKey.
var hostKey, secondHostKey, userKey = newEd25519Key(), newSSHKey(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), newEd25519Key()

func sshdCommand(t *testing.T, dir, port string) *exec.Cmd {
	t.Helper()
	for name, text := range map[string]string{
		"host": hostKey.privatePEM, "host2": secondHostKey.privatePEM, "users": string(ssh.MarshalAuthorizedKey(userKey.PublicKey())),
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	args := []string{"-D", "-e", "-f", os.DevNull, "-h", dir + "/host", "-h", dir + "/host2"}
	for _, option := range []string{
		"ListenAddress=127.0.0.1:" + port, "AuthorizedKeysFile=" + dir + "/users", "AuthenticationMethods=publickey", "StrictModes=no", "PidFile=none",
		"MaxStartups=100", "Subsystem=sftp internal-sftp", "ForceCommand=internal-sftp", "DisableForwarding=yes", "LogLevel=ERROR",
	} {
		args = append(args, "-o", option)
	}
	if noPenalties := []string{"-o", "PerSourcePenalties=no"}; serverCommand("sshd", nil, append(append(noPenalties, "-t"), args...)...).Run() == nil {
		// Since version 9.8, sshd blocks an address whose connections keep breaking, which these
		// tests cause on purpose. Older versions reject the option that turns the blocking off, so
		// "sshd -t" above checks first that the option is known.
		args = append(args, noPenalties...)
	}
	return serverCommand("sshd", nil, args...)
}

func newRemoteFolder(t *testing.T, address string) objstore.Destination {
	t.Helper()
	currentUser, err := user.Current()
	must(t, err)
	return objstore.Destination{SFTP: &objstore.SFTPSettings{
		Host: "127.0.0.1", Port: addressPort(address), UserName: currentUser.Username, PrivateKey: userKey.privatePEM, HostKeyFingerprint: hostKey.fingerprint(),
		RemoteFolderName: t.TempDir() + "/my backups/é",
	}}
}

func addressPort(address string) int {
	port, _ := strconv.Atoi(address[strings.LastIndexByte(address, ':')+1:])
	return port
}
