// Package docpolicy defines the policies for keeping revisions and for compressing documents, and
// parses them from the JSON that clients send. Package docstore applies them.
package docpolicy
