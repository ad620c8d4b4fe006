// Package azure is the backup target in a container of Azure Blob Storage. Start at New.
//
// It uses single requests of the Azure SDK, with the account key or the SAS token of the definition and no other credentials. Repeating them is left to package target.
package azure
