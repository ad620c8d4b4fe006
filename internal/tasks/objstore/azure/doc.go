// Package azure implements a backup target in a container of Azure Blob Storage. Start at New.
//
// It makes individual requests with the Azure SDK, using only the account key or SAS token of the
// definition. Package objstore handles retries.
package azure
