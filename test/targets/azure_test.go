package targets_test

import (
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"

	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// withToken returns a copy of dest that uses a SAS (shared access signature) token instead of the
// account key. permissions has one letter for each permission: r for read, c for create, w for
// write, and l for list.
func withToken(t *testing.T, dest objstore.Destination, permissions string, validFor time.Duration) objstore.Destination {
	t.Helper()
	key, err := container.NewSharedKeyCredential(azureAccount, azureKey)
	must(t, err)
	token, err := sas.BlobSignatureValues{
		ContainerName: dest.Azure.StorageContainer, Permissions: permissions, ExpiryTime: time.Now().UTC().Add(validFor),
	}.SignWithSharedKey(key)
	must(t, err)
	dest.Azure = new(*dest.Azure)
	dest.Azure.AccountKey, dest.Azure.SasToken = "", "?"+token.Encode()
	return dest
}

// The file is put twice, because repeating an upload must succeed without a delete.
func TestAzure_WorksWithATokenThatCannotDelete(t *testing.T) {
	opts := testOptions()
	opts.PartBytes = azureServer.partBytes
	target, large := openTarget(t, opts, withToken(t, azureServer.newDestination(t), "rcwl", time.Hour)), targettest.Random(1, 300<<10)
	must(t, putBytes(t, target, "large", large))
	must(t, putBytes(t, target, "large", large))
	wantError[*objstore.RefusedError](t, target.Remove(t.Context(), "large"), "permission delete", "lifecycle rule")
	wantFile(t, target, "large", large)
	if names, err := listNames(t, target); err != nil || len(names) != 1 {
		t.Errorf("List() = %q, %v; want one name", names, err)
	}
}

// secretFunc is a source of secrets that returns the function's result for any name.
type secretFunc func() string

func (f secretFunc) Secret(string) (redact.Value, error) {
	return redact.New(f()), nil
}

// The target is opened with a read-only token, and the secret then changes to a token that may
// write. The put succeeds only if the target reads the secret again after the server has refused
// it.
func TestAzure_RereadsSecretAfterRefusal(t *testing.T) {
	dest, opts := azureServer.newDestination(t), testOptions()
	token := withToken(t, dest, "rl", time.Hour).Azure.SasToken
	opts.Secrets = secretFunc(func() string { return token })
	dest.Azure.AccountKey, dest.Azure.SecretName = "", "backup/azure"
	target := openTarget(t, opts, dest)
	token = withToken(t, dest, "rcwl", time.Hour).Azure.SasToken
	must(t, putBytes(t, target, "file", []byte("x")))
}

func TestAzure_ErrorsAreActionable(t *testing.T) {
	dest := azureServer.newDestination(t)
	wantRefused := func(change func(*objstore.AzureSettings), want string) {
		t.Helper()
		s := *dest.Azure
		change(&s)
		target := openTarget(t, testOptions(), objstore.Destination{Azure: &s})
		wantError[*objstore.RefusedError](t, putBytes(t, target, "file", []byte("x")), "azure://", want)
		_, err := listNames(t, target)
		wantError[*objstore.RefusedError](t, err, want)
	}
	wantRefused(func(s *objstore.AzureSettings) { s.StorageContainer = "another" }, "Create the container")
	wantRefused(func(s *objstore.AzureSettings) { s.AccountKey = "AAAA" }, "Check AccountKey")
	wantRefused(func(s *objstore.AzureSettings) { *s = *withToken(t, dest, "rcwl", -time.Hour).Azure }, "expiry")
}
