package job

import (
	"context"
	"iter"
	"strconv"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// indexDeployment reports to the cluster when this node has built a rolling index, so that the next
// node can start. It has one definition for each unfinished deployment.
var indexDeployment = Job{
	Name: "IndexDeployment", Placement: EachNode,
	FailureMessage: "failed to report a built index to the cluster",
	Definitions: func(d *state.Database) iter.Seq[Definition] {
		var list []Definition
		for name, deployment := range d.IndexDeployments() {
			list = append(list, Definition{
				Name:   "IndexDeployment/" + name,
				Config: strconv.AppendUint(nil, deployment.RaftCommandIndex, 10),
				Plan:   func(o Options) (Plan, error) { return planDeployment(o, name, deployment), nil },
			})
		}
		return SortedByName(list)
	},
}

func planDeployment(o Options, name string, deployment state.IndexDeployment) Plan {
	return LongPass(func(ctx context.Context) error {
		tag := o.Cluster.Tag()
		if node, ok := deployment.ActiveDeployments[tag]; ok && node.State != state.DeploymentDone {
			if err := o.DB.Indexes().WaitForBuild(ctx, name); err != nil {
				return err
			}
			cmd := state.FinishIndexDeployment{Name: o.DB.Name(), Index: name, Tag: tag, Deployment: deployment.RaftCommandIndex}
			if _, err := o.Cluster.Propose(ctx, cluster.Proposal{Command: cmd}); err != nil {
				return err
			}
		}
		<-ctx.Done() // The job ends with the deployment.
		return nil
	})
}
