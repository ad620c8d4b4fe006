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

// withToken returns a copy of dest that uses a SAS token instead of the account key.
func withToken(t *testing.T, d objstore.Destination, permissions string, validFor time.Duration) objstore.Destination {
	t.Helper()
	key, err := container.NewSharedKeyCredential(azureAccount, azureKey)
	must(t, err)
	token, err := sas.BlobSignatureValues{
		ContainerName: d.Azure.StorageContainer, Permissions: permissions, ExpiryTime: time.Now().UTC().Add(validFor),
	}.SignWithSharedKey(key)
	must(t, err)
	d.Azure = new(*d.Azure)
	d.Azure.AccountKey, d.Azure.SasToken = "", "?"+token.Encode()
	return d
}

func TestAzure_WorksWithATokenThatCannotDelete(t *testing.T) {
	o := options()
	o.PartBytes = azureServer.partBytes
	to, large := open(t, o, withToken(t, azureServer.newDestination(t), "rcwl", time.Hour)), targettest.Random(1, 300<<10)
	must(t, put(t, to, "large", large))
	must(t, put(t, to, "large", large))
	wantError[*objstore.RefusedError](t, to.Remove(t.Context(), "large"), "permission delete", "lifecycle rule")
	wantFile(t, to, "large", large)
	if names, err := list(t, to); err != nil || len(names) != 1 {
		t.Errorf("List() = %q, %v; want one name", names, err)
	}
}

type secretFunc func() string

func (f secretFunc) Secret(string) (redact.Value, error) { return redact.New(f()), nil }

func TestAzure_ReadsItsSecretAgainAfterARefusal(t *testing.T) {
	d, o := azureServer.newDestination(t), options()
	token := withToken(t, d, "rl", time.Hour).Azure.SasToken
	o.Secrets = secretFunc(func() string { return token })
	d.Azure.AccountKey, d.Azure.SecretName = "", "backup/azure"
	to := open(t, o, d)
	token = withToken(t, d, "rcwl", time.Hour).Azure.SasToken
	must(t, put(t, to, "file", []byte("x")))
}

func TestAzure_ErrorsAreActionable(t *testing.T) {
	d := azureServer.newDestination(t)
	f := func(change func(*objstore.AzureSettings), want string) {
		t.Helper()
		s := *d.Azure
		change(&s)
		to := open(t, options(), objstore.Destination{Azure: &s})
		wantError[*objstore.RefusedError](t, put(t, to, "file", []byte("x")), "azure://", want)
		_, err := list(t, to)
		wantError[*objstore.RefusedError](t, err, want)
	}
	f(func(s *objstore.AzureSettings) { s.StorageContainer = "another" }, "Create the container")
	f(func(s *objstore.AzureSettings) { s.AccountKey = "AAAA" }, "Check AccountKey")
	f(func(s *objstore.AzureSettings) { *s = *withToken(t, d, "rcwl", -time.Hour).Azure }, "expiry")
}
