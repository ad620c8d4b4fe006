//go:build operations

package operations_test

import (
	"path/filepath"
	"testing"
)

func TestCompose_ServicesFormAClusterAndRecoverFromTwoLostVolumes(t *testing.T) {
	h := newContainerHost(t)
	file, err := filepath.Abs("../../deploy/compose.yaml")
	h.must(err)
	var project struct {
		Services map[string]struct {
			Command     []string
			Environment map[string]string
			Volumes     []struct{ Source, Target string }
		}
	}
	h.runJSON(&project, "docker-compose", "-f", file, "config", "--format", "json")

	job, secret := h.addContainer("secret"), project.Services["secret"].Volumes[0]
	job.resetVolume(secret.Target)
	job.run(project.Services["secret"].Command...)
	var members []*container
	for _, name := range []string{"a", "b", "c"} {
		c := h.addContainer(name)
		c.args = []string{"serve"} // the image's command
		for key, value := range project.Services[name].Environment {
			c.env = append(c.env, key+"="+value)
		}
		for _, v := range project.Services[name].Volumes {
			c.resetVolume(v.Target)
			if v.Source == secret.Source {
				h.run("cp", "-aT", job.root+secret.Target, c.root+v.Target)
			}
		}
		members = append(members, c)
	}
	h.startCluster(members, "/readyz")
	for _, c := range members {
		c.run("healthcheck", "--local")
	}
	client := h.addContainer("client")
	client.copyFile(members[0].root+"/var/lib/rookery/certificates/admin.pfx", "/admin.pfx")
	client.env = []string{"ROOKERY_CERT=/admin.pfx"}
	client.createShop(members)

	for _, c := range members {
		c.kill()
	}
	for _, c := range members[:2] {
		c.resetVolume("/var/lib/rookery")
		c.start()
		c.awaitProbe("/readyz", 503)
	}
	survivor := members[2]
	survivor.run("cluster", "recover", "/var/lib/rookery", "--yes")
	survivor.start()
	for _, c := range members {
		c.awaitProbe("/readyz", 200)
		client.await("Shop", "database", "list", c.url())
	}
	client.await("Ada", "document", "get", survivor.url()+"/Shop", "users/1")
}
