//go:build operations

package operations_test

import (
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const helmChart = "../../deploy/helm/rookery"

func TestHelm_RendersOptionsAndRejectsBadValues(t *testing.T) {
	f := func(values, want string) {
		t.Helper()
		cmd := exec.Command("helm", "template", "db", helmChart, "--values", "-")
		cmd.Env = []string{"HOME=" + t.TempDir()}
		cmd.Stdin = strings.NewReader("certManager: {enabled: true}\n" + values)
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("%s: got %v, %s; want %q", values, err, out, want)
		}
	}
	f("", "secretName: db-rookery-ca")
	f("settings: {Monitoring.MaxSeries: 2000000}", `value: "2000000"`)
	f("clusterSecret: {existingSecret: mine}", `secretName: "mine"`)
	f("settings: {cluster.seeds: x}", "the chart sets cluster.seeds itself")
	f("secretSettings: {datadir: {name: a, key: b}}", "datadir is already set")
	f("replicas: 0", "schema")
	f("replica: 3", "schema")
}

// startKubernetesAPI starts etcd and kube-apiserver, and points kubectl and helm at them. No
// controller runs, so the server only validates and stores objects.
func startKubernetesAPI(h *containerHost) (stop func()) {
	token := rand.Text()
	h.must(os.WriteFile(h.dir+"/tokens.csv", []byte(token+",test,test,system:masters\n"), 0o600))
	h.run("openssl", "genrsa", "-out", "accounts.key", "2048")
	stopEtcd := h.start(h.command("etcd", "--data-dir=etcd", "--unsafe-no-fsync"))
	stopAPI := h.start(h.command("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=certs",
		"--advertise-address=10.99.0.1", "--service-cluster-ip-range=10.98.0.0/24", "--token-auth-file=tokens.csv",
		"--service-account-issuer=https://10.99.0.1:6443", "--service-account-key-file=accounts.key",
		"--service-account-signing-key-file=accounts.key"))
	h.run("sh", "-ec", `kubectl config set-cluster test --server=https://10.99.0.1:6443 --certificate-authority=certs/apiserver.crt
		kubectl config set-credentials test --token=$0
		kubectl config set-context test --cluster=test --user=test --namespace=shop
		kubectl config use-context test`, token)
	h.await("readyz check passed", func() *exec.Cmd {
		return h.command("curl", "-sk", "-H", "Authorization: Bearer "+token, "https://10.99.0.1:6443/readyz?verbose")
	})
	h.run("kubectl", "create", "namespace", "shop")
	h.run("kubectl", "label", "namespace", "shop", "pod-security.kubernetes.io/warn=restricted")
	return func() { stopAPI(); stopEtcd() }
}

// serviceMonitorKind lets the API server store a ServiceMonitor. It validates none of its fields.
const serviceMonitorKind = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: ServiceMonitor, plural: servicemonitors}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
`

// installChart validates, installs, upgrades and reinstalls the chart, and runs the commands in its
// notes, which write admin.pem and ca.pem.
func installChart(h *containerHost) {
	chart, err := filepath.Abs(helmChart)
	h.must(err)
	h.run("helm", "lint", "--strict", chart)
	h.run("sh", "-ec", `helm template db "$0" --set antiAffinity=required,backups.existingClaim=b,storage.className=fast \
			--set 'zoneSpread=required,userID=1000660000,secretSettings.License.name=a,secretSettings.License.key=b' > all.yaml
		kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f all.yaml`, chart)
	h.run("sh", "-ec", `echo "$0" | kubectl apply -f -`, serviceMonitorKind)
	h.await("No resources", func() *exec.Cmd { return h.command("kubectl", "get", "servicemonitors") })

	secrets := func() string {
		return h.run("kubectl", "get", "secrets", "-l", "app.kubernetes.io/name=rookery", "-o", "jsonpath={.items[*].data}")
	}
	notes := h.run("helm", "install", "db", chart, "--set", "serviceMonitor.enabled=true")
	installed := secrets()
	h.run("helm", "upgrade", "db", chart, "--set", "serviceMonitor.enabled=true,replicas=5,allowUnreadyPods=true")
	h.run("helm", "uninstall", "db")
	h.run("helm", "install", "db", chart, "--set", `serviceMonitor.enabled=true,settings.Security\.Production=true`)
	if installed == "" || secrets() != installed {
		h.t.Error("the Secrets did not survive an upgrade and a reinstallation")
	}
	for line := range strings.Lines(notes) {
		if strings.Contains(line, "get secret") {
			h.run("sh", "-ec", "umask 077;"+line)
		}
	}
}

type podSpec struct {
	Containers []struct {
		Args                          []string
		Env                           []struct{ Name, Value string }
		LivenessProbe, ReadinessProbe struct{ HTTPGet struct{ Path string } }
		VolumeMounts                  []struct {
			Name, MountPath string
			ReadOnly        bool
		}
	}
	Volumes []struct {
		Name   string
		Secret *struct {
			SecretName  string
			DefaultMode fs.FileMode
			Items       []struct{ Key string }
		}
	}
}

// addPod prepares a container as a kubelet would.
func (h *containerHost) addPod(name, domain string, spec podSpec) *container {
	c := h.addContainer(name + "." + domain)
	c.args = spec.Containers[0].Args
	for _, e := range spec.Containers[0].Env {
		c.env = append(c.env, e.Name+"="+strings.ReplaceAll(e.Value, "$(POD_NAME)", name))
	}
	paths := map[string]string{}
	for _, mount := range spec.Containers[0].VolumeMounts {
		paths[mount.Name] = mount.MountPath
		if !mount.ReadOnly {
			c.resetVolume(mount.MountPath)
		}
	}
	for _, v := range spec.Volumes {
		if v.Secret == nil {
			continue
		}
		var secret struct{ Data map[string][]byte }
		h.runJSON(&secret, "kubectl", "get", "secret", v.Secret.SecretName, "-o", "json")
		for key, data := range secret.Data {
			if v.Secret.Items == nil || slices.Contains(v.Secret.Items, struct{ Key string }{key}) {
				c.writeFile(paths[v.Name]+"/..data/"+key, data, v.Secret.DefaultMode)
				h.must(os.Symlink("..data/"+key, filepath.Join(c.root, paths[v.Name], key)))
			}
		}
	}
	return c
}

func TestHelm_PodsFormAClusterAndReplaceALostVolume(t *testing.T) {
	h := newContainerHost(t)
	stopAPI := startKubernetesAPI(h)
	installChart(h)
	var set struct {
		Replicas    int
		ServiceName string
		Template    struct{ Spec podSpec }
	}
	h.runJSON(&set, "kubectl", "get", "statefulset", "db-rookery", "-o", "jsonpath={.spec}")
	var pods []*container
	for i := range set.Replicas {
		pods = append(pods, h.addPod(fmt.Sprint("db-rookery-", i), set.ServiceName+".shop.svc.cluster.local", set.Template.Spec))
	}
	serverName := h.run("kubectl", "get", "servicemonitor", "db-rookery", "-o", "jsonpath={..serverName}")
	token := h.run("kubectl", "get", "secret", "db-rookery-monitoring", "-o", "go-template={{.data.token | base64decode}}")
	stopAPI()
	live := set.Template.Spec.Containers[0].LivenessProbe.HTTPGet.Path
	ready := set.Template.Spec.Containers[0].ReadinessProbe.HTTPGet.Path

	h.startCluster(pods, ready)
	client := h.addContainer("client")
	client.copyFile(h.dir+"/admin.pem", "/admin.pem")
	client.copyFile(h.dir+"/ca.pem", "/ca.pem")
	client.env = []string{"ROOKERY_CERT=/admin.pem", "ROOKERY_CA=/ca.pem"}
	client.createShop(pods)
	h.run("curl", "-fsS", "--cacert", "ca.pem", "--connect-to", "::"+pods[0].ip+":", "-H", "Authorization: Bearer "+token,
		"https://"+serverName+":8080/metrics")
	h.run("curl", "-fsS", "--cacert", "ca.pem", "--connect-to", "::"+pods[0].ip+":", "--cert", "admin.pem",
		"https://localhost:8080/admin/cluster/status")

	// All pods die, and the first returns without its volume, before the others.
	for _, pod := range pods {
		pod.kill()
		h.run("chmod", "-R", "g+rwX", pod.root+"/var/lib/rookery") // the effect of fsGroup
	}
	pods[0].resetVolume("/var/lib/rookery")
	for _, pod := range pods {
		pod.start()
		pod.awaitProbe(live, 200)
	}
	client.await("rookery node replace URL A", "cluster", "events", pods[1].url())
	client.await("NodeRefused", "alert", "list", pods[1].url())
	pods[0].awaitProbe(ready, 503)
	client.run("node", "replace", pods[1].url(), "A")
	pods[0].awaitProbe(ready, 200)
	client.run("document", "get", pods[0].url()+"/Shop", "users/1")
}
