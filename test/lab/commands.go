//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/rookerydb/rookery/test/netns"
	"github.com/rookerydb/rookery/test/nodes"
)

const help = `cut LINK            drop all packets
delay LINK 50ms     delay each packet
drop LINK 10%       drop packets at random
reorder LINK 25%    deliver packets after their successors
heal                remove the faults of all links
kill NODE           kill the process; start NODE starts it again
run COMMAND         run a shell command as a client; $A, $B and $C are the URLs
on NODE COMMAND     run a shell command in the namespace of a node
status, help, quit

LINK is A-B for both directions, or A>B for the packets from A to B.
`

// lab executes commands on a cluster.
type lab struct {
	cluster *nodes.Cluster
	network *netns.Network
	down    [nodes.Count]bool
}

func (l *lab) execute(ctx context.Context, line string) error {
	verb, args := cutWord(line)
	switch {
	case line == "":
	case line == "help":
		fmt.Fprint(os.Stdout, help)
	case line == "status":
		l.printStatus()
	case line == "heal":
		l.network.Heal()
	case verb == "cut", verb == "delay", verb == "drop", verb == "reorder":
		return l.changeLink(verb, args)
	case verb == "kill", verb == "start":
		return l.changeNode(verb, args)
	case verb == "run":
		return l.runShell(ctx, args, (*exec.Cmd).Start)
	case verb == "on":
		tag, command := cutWord(args)
		node, err := parseNode(tag)
		if err != nil {
			return err
		}
		return l.runShell(ctx, command, l.network.Host(node).Start)
	default:
		return errors.New("unknown command; try help")
	}
	return nil
}

// changeLink changes one fault of a link, and leaves its other faults in place.
func (l *lab) changeLink(verb, args string) error {
	link, value := cutWord(args)
	directions, err := parseLink(link)
	if err != nil {
		return err
	}
	for _, d := range directions {
		faults := l.network.Faults(d.from, d.to)
		switch verb {
		case "cut":
			faults.Loss = 1
			if value != "" {
				err = errors.New("cut takes only a link")
			}
		case "delay":
			faults.Delay, err = parseDelay(value)
		case "drop":
			faults.Loss, err = parsePercent(value)
		case "reorder":
			faults.Reorder, err = parsePercent(value)
		}
		if err != nil {
			return err
		}
		l.network.Set(d.from, d.to, faults)
	}
	return nil
}

func (l *lab) changeNode(verb, tag string) error {
	node, err := parseNode(tag)
	switch {
	case err != nil:
		return err
	case verb == "kill":
		l.cluster.Kill(node)
	case l.down[node]:
		l.cluster.Restart(node)
	default:
		return errors.New("the node is already running")
	}
	l.down[node] = verb == "kill"
	return nil
}

// runShell runs a shell command, and then kills any processes that it has left behind.
func (l *lab) runShell(ctx context.Context, command string, start func(*exec.Cmd) error) error {
	cmd := exec.CommandContext(ctx, "sh", "-c", command)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Env = os.Environ()
	for node, url := range l.cluster.PublicURLs() {
		cmd.Env = append(cmd.Env, nodes.Tag(node)+"="+url)
	}
	if err := start(cmd); err != nil {
		return err
	}
	err := cmd.Wait()
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // fails if the process group is empty
	return err
}

func (l *lab) printStatus() {
	for node, url := range l.cluster.PublicURLs() {
		state := "down"
		if !l.down[node] {
			state = fmt.Sprintf("process %d, leader %q", l.cluster.PID(node), l.cluster.LeaderSeenBy(node))
		}
		fmt.Fprintf(os.Stdout, "%s %s %s, log %s\n", nodes.Tag(node), url, state, l.cluster.LogFile(node))
		for to := range nodes.Count {
			if faults := l.network.Faults(node, to); faults != (netns.Faults{}) {
				fmt.Fprintf(os.Stdout, "  %s>%s %+v\n", nodes.Tag(node), nodes.Tag(to), faults)
			}
		}
	}
}

func cutWord(text string) (word, rest string) {
	word, rest, _ = strings.Cut(text, " ")
	return word, strings.TrimSpace(rest)
}

func parseNode(tag string) (int, error) {
	for node := range nodes.Count {
		if tag == nodes.Tag(node) {
			return node, nil
		}
	}
	return 0, fmt.Errorf("invalid node %q, want A, B or C", tag)
}

type direction struct{ from, to int }

func parseLink(text string) ([]direction, error) {
	first, second, isBoth := strings.Cut(text, "-")
	if !isBoth {
		first, second, _ = strings.Cut(text, ">")
	}
	from, fromErr := parseNode(first)
	to, toErr := parseNode(second)
	if fromErr != nil || toErr != nil || from == to {
		return nil, fmt.Errorf("invalid link %q, want two nodes such as A-B or A>B", text)
	}
	if isBoth {
		return []direction{{from, to}, {to, from}}, nil
	}
	return []direction{{from, to}}, nil
}

// parseDelay limits the delay, because a delayed packet holds up its link even after "heal".
func parseDelay(text string) (time.Duration, error) {
	const delayMax = 10 * time.Second
	if delay, err := time.ParseDuration(text); err == nil && delay >= 0 && delay <= delayMax {
		return delay, nil
	}
	return 0, fmt.Errorf("invalid delay %q, want 0ms to %v", text, delayMax)
}

func parsePercent(text string) (probability float64, err error) {
	number, ok := strings.CutSuffix(text, "%")
	if percent, err := strconv.ParseFloat(number, 64); ok && err == nil && percent >= 0 && percent <= 100 {
		return percent / 100, nil
	}
	return 0, fmt.Errorf("invalid percentage %q, want 0%% to 100%%", text)
}
