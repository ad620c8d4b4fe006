package metamorphic

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// stepsPerScript is the approximate length of a generated script.
const stepsPerScript = 40

// generator builds one script. Each script uses a random subset of the operations and documents,
// which makes a particular combination much more likely than a uniform choice does (Groce et al.,
// "Swarm Testing").
type generator struct {
	script
	rand    *rand.Rand
	clients []string // the nodes that get requests
	ids     []string
	choices []string // the names of the operations, repeated by weight
	value   int      // the last value written
}

func newGenerator(seed, stream uint64) *generator {
	g := &generator{seed: seed, rand: rand.New(rand.NewPCG(seed, stream))}
	g.ids = documentIDs[:pick(g.rand, 1, 1, 2, 2, 3, 4)]
	share := pick(g.rand, 0.2, 0.4, 0.8)
	for _, name := range slices.Sorted(maps.Keys(operations)) {
		if name == "put" || g.rand.Float64() < share {
			g.choices = append(g.choices, slices.Repeat([]string{name}, operations[name].weight)...)
		}
	}
	return g
}

// generateSequential returns a script for one client, which uses the first leader or a follower.
// Only node c has faults, so the client always reaches a majority.
func generateSequential(seed uint64) script {
	g := newGenerator(seed, 1)
	g.configurations = []string{"available", "majority", "strict", "external"}
	g.clients = []string{pick(g.rand, "a", "b")}
	g.addSteps(pick(g.rand, 0, 0.1), func() {
		g.add(pick(g.rand, "partition", "stop", "throttle"), "c")
	})
	return g.script
}

// generateConcurrent returns a script with a client for each replica.
func generateConcurrent(seed uint64) script {
	g := newGenerator(seed, 2)
	g.concurrent = true
	g.configurations = []string{pick(g.rand, "available", "available", "five-nodes", "five-nodes", "majority", "strict")}
	g.clients = []string{"a", "b", "c"}
	g.addSteps(0.2, func() {
		if g.rand.IntN(4) == 0 {
			g.add(pick(g.rand, "stop", "throttle"), pick(g.rand, g.clients...))
			return
		}
		g.add("partition", pick(g.rand, "a", "b", "c", "ab", "ac", "bc", "a,b,c", "a,bc", "b,ac", "c,ab"))
		if g.rand.IntN(2) == 0 {
			g.add("wait", "2s") // for an election, and for replicas to reconnect
		}
	})
	return g.script
}

// addSteps fills the script. faultRate is the share of the steps that start or end a fault.
func (g *generator) addSteps(faultRate float64, addFault func()) {
	if g.rand.IntN(5) > 0 {
		g.add("revisions", "Default", pick(g.rand, "all", "all", "keep-2", "keep-3", "age"))
	}
	hasLongAbsence := g.rand.IntN(12) == 0
	if hasLongAbsence {
		// Retention and the cleanup of tombstones need something to remove.
		g.choices = append(g.choices, "append", "append", "append", "append", "series-policy", "delete")
	}
	isFaulty := false
	for len(g.steps) < stepsPerScript {
		switch {
		case g.rand.Float64() >= faultRate:
			g.addOperation(pick(g.rand, g.choices...))
		case !isFaulty || g.rand.IntN(3) == 0:
			addFault()
			isFaulty = true
		default:
			if hasLongAbsence {
				g.addOperation("series-policy")
				g.add("wait", longAbsence.String())
				hasLongAbsence = false
			}
			g.add("heal")
			isFaulty = false
		}
	}
}

// addOperation adds a step with random arguments, and the steps that it needs to have an effect.
func (g *generator) addOperation(name string) {
	op := operations[name]
	if op.needs != "" {
		isPrepared := slices.ContainsFunc(g.steps, func(s step) bool { return s.operation == op.needs })
		if !isPrepared || g.rand.IntN(4) == 0 {
			g.addOperation(op.needs)
			return
		}
	}
	if name == "schema" && g.rand.IntN(3) == 0 {
		g.addInvalidRestore()
		return
	}
	var args []string
	for param := range strings.FieldsSeq(op.params) {
		switch param {
		case "ID":
			args = append(args, pick(g.rand, g.ids...))
		case "VALUE":
			g.value += min(g.rand.IntN(8), 1) // Some writes repeat the last value.
			args = append(args, strconv.Itoa(g.value))
		default:
			args = append(args, pick(g.rand, strings.Split(param, "|")...))
		}
	}
	g.add(name, args...)
	g.steps[len(g.steps)-1].overlaps = g.concurrent && !op.isFault && g.rand.IntN(4) == 0
	switch {
	case name == "schedule" && g.rand.IntN(4) > 0:
		g.addJob(args[1])
	case name == "series-policy":
		g.addJob(seriesJob)
	}
}

// addInvalidRestore adds a schema, and an attempt to bring back an earlier version that violates it.
// Independent steps hardly ever form this sequence.
func (g *generator) addInvalidRestore() {
	id := pick(g.rand, g.ids...)
	odd := (g.value + 1) | 1
	g.value = odd + 1
	g.add("put", id, strconv.Itoa(odd))
	g.add("mark")
	g.add("export")
	g.add("put", id, strconv.Itoa(g.value))
	g.add("schema", "Users")
	restore := pick(g.rand, []string{"revert", id, "1"}, []string{"revert-to-mark"}, []string{"import", "documents"})
	g.add(restore[0], restore[1:]...)
}

func (g *generator) addJob(job string) {
	if g.concurrent && g.rand.IntN(2) == 0 {
		g.add("start-job", job)
		return
	}
	g.add("run-job", job)
}

func (g *generator) add(operation string, args ...string) {
	g.steps = append(g.steps, step{node: pick(g.rand, g.clients...), operation: operation, args: args})
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }
