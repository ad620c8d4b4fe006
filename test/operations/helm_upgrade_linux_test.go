//go:build operations

package operations_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The real controller creates and deletes the pods. There is no kubelet, so the test sets their status.
func TestHelm_UpgradesKeepTheMajorityAndTheAuthority(t *testing.T) {
	h := newContainerHost(t)
	defer startKubernetesAPI(h)()
	defer h.start(h.command("sh", "-ec", `kubectl config view --raw --flatten > controller.yaml
		exec kube-controller-manager --kubeconfig=controller.yaml --leader-elect=false --secure-port=0 \
			--controllers=statefulset,serviceaccount,garbagecollector`))()
	chart, err := filepath.Abs(helmChart)
	h.must(err)
	setReady := func(pod int, status string) {
		h.await("patched", func() *exec.Cmd {
			return h.command("kubectl", "patch", "pod", fmt.Sprint("rookery-", pod), "--subresource=status", "-p",
				`{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"`+status+`"}]}}`)
		})
	}
	upgrade := func(values, want string) {
		t.Helper()
		out, _ := h.command("helm", "upgrade", "rookery", chart, "--reuse-values", "--set", values).CombinedOutput()
		if !strings.Contains(string(out), want) {
			t.Fatalf("%s: got %s, want %q", values, out, want)
		}
	}
	save := func(key string) {
		h.run("sh", "-ec", `kubectl get secret rookery-tls -o go-template="{{index .data \"$0\" | base64decode}}" > $0`, key)
	}
	verify := func(host string) {
		save("tls.crt")
		h.run("openssl", "verify", "-CAfile", "ca.crt", "-verify_hostname", host, "tls.crt")
	}
	const done = "has been upgraded"

	h.run("helm", "install", "rookery", chart)
	setReady(0, "False")
	setReady(1, "True")
	setReady(2, "True")
	upgrade("image.tag=next", "rookery-0 is not ready")
	setReady(0, "True")
	upgrade("replicas=1", "confirmReplicas=1")
	upgrade("replicas=1,confirmReplicas=2", "confirmReplicas=1")

	save("ca.crt")
	upgrade("tls.extraNames={db.example.com}", done)
	verify("db.example.com")

	// An installation from release 0.3.0 has no key of its authority.
	h.run("kubectl", "delete", "secret", "rookery-authority")
	upgrade("tls.extraNames={example.com}", "lacks the key")
	upgrade("replicas=3", done)
	verify("db.example.com")
	save("ca.crt")
	h.run("kubectl", "delete", "secret", "rookery-tls")
	upgrade("tls.extraNames={example.com}", done)
	verify("example.com")

	// The manual's steps for maintenance and for larger volumes leave the other pods running.
	podIDs := func() string { return h.run("kubectl", "get", "pods", "-o", "jsonpath={.items[*].metadata.uid}") }
	before := podIDs()
	h.run("kubectl", "delete", "statefulset", "rookery", "--cascade=orphan")
	h.run("kubectl", "apply", "--dry-run=server", "--warnings-as-errors", "-f", chart+"/../../maintenance-pod.yaml")
	upgrade("storage.size=20Gi", done)
	h.await("3/3", func() *exec.Cmd { return h.command("kubectl", "get", "statefulset", "rookery") })
	if podIDs() != before {
		t.Error("the new StatefulSet has replaced pods")
	}

	setReady(2, "False") // Its node has been removed from the cluster.
	upgrade("replicas=2,confirmReplicas=2", done)
	h.await("NotFound", func() *exec.Cmd { return h.command("kubectl", "get", "pod", "rookery-2") })
}
