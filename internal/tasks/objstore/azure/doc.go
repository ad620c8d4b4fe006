// Package azure implements a backup target in a container of Azure Blob Storage. Start at New.
//
// It uses the Azure SDK only to send single requests, and turns off the SDK's retries, because
// package objstore handles them. It authenticates only with the account key or the shared access
// signature (SAS) token of the backup definition.
package azure
