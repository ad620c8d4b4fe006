// Package groupfs wraps a file system so that a file counts as private even if its group can access
// it. Kubernetes grants a pod's group access to every file of a volume, including private keys.
package groupfs
