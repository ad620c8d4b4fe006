package demo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

const (
	// reportDelay is how long after a command the demo prints the state of the cluster. Electing a
	// new leader takes less time than that.
	reportDelay = 2 * time.Second
	// fillerBatchBytesMax and fillerBatchBytesMin bound the size of the batches of filler documents
	// (the collection Ballast) that use up a database's preallocated space on a full disk.
	fillerBatchBytesMax, fillerBatchBytesMin = 1 << 20, 64
	// fillerDocumentBytes is small enough for a document to fit into one 8 KiB page of the data
	// file, so that isolated free pages are used up too.
	fillerDocumentBytes = 7 << 10
	// fillerDocumentsMax bounds the number of filler documents of a node. That many are more than
	// enough, because a database's files preallocate only some megabytes.
	fillerDocumentsMax = 20_000
)

const consoleHelp = `Commands:
  kill B        stop node B at once, without telling the others
  pause B       freeze node B: its connections stay open, and nothing comes back
  resume        resume all paused nodes; "resume B" for one of them
  cut A         cut node A off from the other nodes; clients still reach it
  cut A B       cut the link between A and B
  cut A > B     lose what A sends to B; "cut A >" what it sends to any node, "cut > A" what it is sent
  slow-disk B   let all writes to the disk of node B hang
  full-disk B   fill the disk of node B
  damage B      flip a bit on the disk of node B, whose replica then heals by itself
  heal          end all of that, and start the nodes that were killed
  status        show who leads, and what each node has
  quit          stop all nodes and delete their data
Instead of a letter you can name the "leader", the "preferred" node that the client writes to, or the "owner" of the expiration task.`

// runConsole runs each line of in as a command, while a client writes in the background. It returns
// when ctx is canceled or the user quits.
//
// It prints the status of the cluster shortly after the start, and reportDelay after each command
// that injects or clears a fault. After "heal", it repeats the status until the cluster has
// recovered.
func (d *clusterDemo) runConsole(ctx context.Context, in io.Reader) error {
	store, err := d.openStore(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(d.out, "\nA Go client writes a document every %d ms. It reports each error, and when it has to wait or to use another node.\n\n%s\n\n",
		writeInterval.Milliseconds(), consoleHelp)
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { d.writeLoop(ctx, store) })
	wg.Go(func() { d.printEvents(ctx) })
	defer wg.Wait()
	defer cancel()
	lines := readLines(ctx, in)
	reportTimer, awaitingRecovery := time.NewTimer(reportDelay/2), false
	for {
		select {
		case <-reportTimer.C:
			if recovered := d.printStatus(ctx); awaitingRecovery && recovered {
				fmt.Fprintln(d.out, "the cluster has recovered: all replicas are up to date")
			} else if awaitingRecovery {
				reportTimer.Reset(reportDelay)
			}
		case line, ok := <-lines:
			if !ok {
				lines = nil // At the end of the input, keep running: the demo may be a background process.
				continue
			}
			words := strings.Fields(strings.ReplaceAll(line, ">", " > "))
			switch {
			case len(words) == 0:
			case words[0] == "quit" || words[0] == "exit" || words[0] == "shutdown":
				return nil
			case words[0] == "help":
				fmt.Fprintln(d.out, consoleHelp)
			case len(words) == 1 && words[0] == "status":
				d.printStatus(ctx)
			default:
				if err := d.runCommand(ctx, words[0], words[1:]); err != nil {
					fmt.Fprintln(d.out, err)
					continue
				}
				reportTimer.Reset(reportDelay)
				awaitingRecovery = words[0] == "heal" || words[0] == "damage"
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// readLines returns a channel of the lines of in. Its goroutine may outlive ctx, because a read
// from a terminal cannot be interrupted.
func readLines(ctx context.Context, in io.Reader) <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for s := bufio.NewScanner(in); s.Scan(); {
			select {
			case lines <- s.Text():
			case <-ctx.Done():
				return
			}
		}
	}()
	return lines
}

// runCommand runs a console command that injects or clears a fault.
func (d *clusterDemo) runCommand(ctx context.Context, command string, names []string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case command == "cut":
		return d.partitionLocked(names)
	case command == "heal" && len(names) == 0:
		return d.healLocked(ctx)
	case command == "resume" && len(names) == 0:
		return d.resume(d.nodes...)
	case !slices.Contains([]string{"kill", "pause", "resume", "slow-disk", "full-disk", "damage"}, command):
		return fmt.Errorf("unknown command: %s\n%s", strings.Join(append([]string{command}, names...), " "), consoleHelp)
	case len(names) != 1:
		return fmt.Errorf("%s needs one node, such as: %[1]s B", command)
	}
	node, err := d.findNodeLocked(names[0])
	switch {
	case err != nil:
		return err
	case node.running == nil:
		return fmt.Errorf("node %s is not running: heal starts it again", node.tag)
	case command == "kill":
		return d.killLocked(node)
	case command == "resume":
		return d.resume(node)
	case command == "damage":
		return d.damage(ctx, node)
	case command == "full-disk":
		return d.fillDisk(ctx, node)
	case command == "pause":
		node.faults.pause()
		fmt.Fprintf(d.out, "node %s is paused\n", node.tag)
	default:
		node.faults.stallDisk()
		fmt.Fprintf(d.out, "the disk of node %s hangs\n", node.tag)
	}
	return nil
}

// findNodeLocked returns the node that name denotes: a tag, "leader", "owner" (of the expiration
// task) or "preferred" (the node that accepted the client's last write). The caller must hold d.mu.
func (d *clusterDemo) findNodeLocked(name string) (*demoNode, error) {
	tag := name
	switch name {
	case "leader":
		tag = d.viewLocked().leader
	case "owner":
		tag = d.viewLocked().owner
	case "preferred":
		tag = d.client.snapshot().lastNode
	}
	if tag == "" {
		return nil, fmt.Errorf("no node is %q at the moment: try again, or name a node by its letter", name)
	}
	i := slices.IndexFunc(d.nodes, func(n *demoNode) bool { return strings.EqualFold(n.tag, tag) })
	if i < 0 {
		return nil, fmt.Errorf("there is no node %s: choose one of A to %s", tag, d.nodes[len(d.nodes)-1].tag)
	}
	return d.nodes[i], nil
}

// partitionLocked implements the console command "cut", which partitions the network. The words
// name one or two nodes; a side without a name means all other nodes. A ">" before, between or
// after the names limits the partition to one direction. The caller must hold d.mu.
func (d *clusterDemo) partitionLocked(words []string) error {
	usageErr := errors.New("cut needs one node or two different ones, such as: cut A B, or cut A > B for one direction")
	arrow := slices.Index(words, ">")
	from, to := words[:min(1, len(words))], words[min(1, len(words)):]
	if arrow >= 0 {
		from, to = words[:arrow], words[arrow+1:]
	}
	if len(from) > 1 || len(to) > 1 || len(from)+len(to) == 0 {
		return usageErr
	}
	sides, descriptions := [2][]*demoNode{d.nodes, d.nodes}, [2]string{"the other nodes", "the other nodes"}
	for i, sideWords := range [][]string{from, to} {
		if len(sideWords) == 1 {
			node, err := d.findNodeLocked(sideWords[0])
			if err != nil {
				return err
			}
			sides[i], descriptions[i] = []*demoNode{node}, "node "+node.tag
		}
	}
	if descriptions[0] == descriptions[1] {
		return usageErr
	}
	for _, a := range sides[0] {
		for _, b := range sides[1] {
			if arrow < 0 {
				d.network.Cut(a.tag, b.tag)
			} else {
				d.network.CutOneWay(a.tag, b.tag)
			}
		}
	}
	switch {
	case arrow >= 0:
		fmt.Fprintf(d.out, "messages from %s to %s are lost\n", descriptions[0], descriptions[1])
	case len(to) == 0:
		fmt.Fprintf(d.out, "%s is cut off from all others\n", descriptions[0])
	default:
		fmt.Fprintf(d.out, "the link between %s and %s is cut\n", sides[0][0].tag, sides[1][0].tag)
	}
	return nil
}

func (d *clusterDemo) killLocked(node *demoNode) error {
	running := node.running
	node.running = nil
	// Clear the faults first, because killing a node waits for its disk operations, and would hang
	// on a stalled disk.
	node.faults.clearAll()
	fmt.Fprintf(d.out, "node %s was killed\n", node.tag)
	return running.Kill()
}

func (d *clusterDemo) resume(nodes ...*demoNode) error {
	err := errors.New("nothing to resume: pause a node first, such as: pause B")
	for _, node := range nodes {
		if node.faults.resume() {
			fmt.Fprintf(d.out, "node %s runs again\n", node.tag)
			err = nil
		}
	}
	return err
}

// fillDisk makes all further space allocations of a node fail. It also writes filler documents
// until the preallocated space of the client's database is used up, halving the batch size after
// each rejected batch. The client's own small writes would take minutes to reach that point.
func (d *clusterDemo) fillDisk(ctx context.Context, node *demoNode) error {
	if paused, diskStalled, _ := node.faults.active(); paused || diskStalled {
		return fmt.Errorf("node %s accepts no writes that could fill its disk: heal it first", node.tag)
	}
	node.faults.fillDisk()
	for size := fillerBatchBytesMax; size >= fillerBatchBytesMin && node.fillerDocs < fillerDocumentsMax; {
		count := max(1, size/fillerDocumentBytes)
		put := `"Type":"PUT","Document":{"Text":"` + strings.Repeat("x", size/count) + `","@metadata":{"@collection":"Ballast"}}`
		if changeFillerDocuments(ctx, node, put, node.fillerDocs, node.fillerDocs+count) != nil {
			size /= 2
			continue
		}
		node.fillerDocs += count
	}
	fmt.Fprintf(d.out, "the disk of node %s is full\n", node.tag)
	return nil
}

// changeFillerDocuments applies a command to the node's filler documents with numbers in [from,
// to), in one batch. command holds the JSON properties of a batch command other than Id, without
// braces.
func changeFillerDocuments(ctx context.Context, node *demoNode, command string, from, to int) error {
	var commands []string
	for i := from; i < to; i++ {
		commands = append(commands, fmt.Sprintf(`{"Id":"ballast/%s/%d",%s}`, node.tag, i, command))
	}
	_, err := cli.Call(ctx, http.MethodPost, node.url+"/databases/"+demoDatabase+"/bulk_docs",
		`{"Commands":[`+strings.Join(commands, ",")+`]}`)
	return err
}

// healLocked implements the console command "heal". It restores the network, clears all faults,
// restarts the killed nodes, and deletes the filler documents. The caller must hold d.mu.
func (d *clusterDemo) healLocked(ctx context.Context) error {
	d.network.Heal()
	for _, node := range d.nodes {
		if node.faults.clearAll(); node.running == nil {
			if err := d.startNode(node); err != nil {
				return err
			}
			fmt.Fprintf(d.out, "node %s is back\n", node.tag)
		}
	}
	fmt.Fprintln(d.out, "all links and disks work")
	for _, node := range d.nodes {
		// If the delete fails, the next heal tries again.
		if node.fillerDocs > 0 && changeFillerDocuments(ctx, node, `"Type":"DELETE"`, 0, node.fillerDocs) == nil {
			node.fillerDocs = 0
		}
	}
	return nil
}
