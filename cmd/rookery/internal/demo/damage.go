package demo

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"os"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/storage"
)

// damage stores an attachment on a node, flips one of its bits in the data file, and tries to load it. The
// node does the rest by itself.
func (d *clusterDemo) damage(ctx context.Context, node *demoNode) error {
	if paused, diskStalled, _ := node.faults.active(); paused || diskStalled {
		return fmt.Errorf("node %s accepts no writes: heal it first", node.tag)
	}
	content, base := rand.Text(), node.url+"/databases/"+demoDatabase
	attachment := base + "/attachments?name=sample&id=samples/1"
	for _, request := range [][3]string{
		{http.MethodPut, base + "/docs?id=samples/1&collection=Samples", "{}"},
		{http.MethodPut, attachment, content},
		{http.MethodPost, base + "/bulk_docs?numberOfReplicasToWaitFor=1", `{"Commands":[{"Type":"PUT","Id":"samples/2","Document":{}}]}`},
	} {
		if _, err := cli.Call(ctx, request[0], request[1], request[2]); err != nil {
			return err
		}
	}
	db, err := node.running.Server.Database(ctx, demoDatabase)
	if err == nil {
		err = db.Env().Flush()
	}
	if err == nil {
		err = flipBit(storage.DataFile(db.Dir()), content)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(d.out, "one bit has flipped on the disk of node %s\n", node.tag)
	if _, err := cli.Call(ctx, http.MethodGet, attachment, ""); err != nil {
		fmt.Fprintf(d.out, "node %s refuses to serve the damaged attachment\n", node.tag)
	}
	return nil
}

func flipBit(name, text string) error {
	data, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	offset := bytes.Index(data, []byte(text))
	if offset < 0 {
		return errors.New("the attachment has not reached the disk yet: try again")
	}
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteAt([]byte{text[0] ^ 1}, int64(offset))
	return errors.Join(err, file.Close())
}
