package admin

import (
	"encoding/json"
	"slices"
	"testing"
	"time"
)

// Node A is to be removed, and node C does not respond. On node B, the database "shop" has only a
// failed backup, which does not make its replica unhealthy, while "sick" has a real problem. The
// other replica of "solo" is only a promotable, and "far" has no replica on A.
func TestDescribeRemoval_ListsOtherHealthyReplicas(t *testing.T) {
	var placement replicaPlacement
	err := json.Unmarshal([]byte(`{"Nodes":[{"Tag":"A","Url":"http://a","Role":"Leader","Responds":true},{"Tag":"B","Responds":true,"Problems":[{"Database":"sick"},{"Database":"shop","Kind":"BackupFailed"}]},{"Tag":"C"}],
		"Databases":[{"Name":"shop","Members":["A","B","C"]},{"Name":"sick","Members":["A","B"]},{"Name":"solo","Members":["A"],"Promotables":["B"]},{"Name":"far","Members":["B"]}]}`),
		&placement)
	if err != nil {
		t.Fatal(err)
	}
	proven := time.Date(2030, 5, 1, 2, 0, 0, 0, time.Local)
	lines, lastReplicaOf := placement.describeRemoval("a", map[string]time.Time{"shop": proven})
	want := []string{
		"node A at http://a: leader, up",
		"  shop: other healthy replicas: B; last proven backup: 2030-05-01 02:00:00",
		"  sick: other healthy replicas: none; last proven backup: none",
		"  solo: other healthy replicas: none; last proven backup: none",
	}
	if !slices.Equal(lines, want) || !slices.Equal(lastReplicaOf, []string{"solo"}) {
		t.Errorf("describeRemoval() = %q, %q, want lines for node A, shop (healthy on B), sick and solo (no other healthy replica), and solo as the only last replica", lines, lastReplicaOf)
	}
}

func TestDescribeRemoval_DoesNotCountIncompleteMembers(t *testing.T) {
	var placement replicaPlacement
	err := json.Unmarshal([]byte(`{"Nodes":[{"Tag":"A"},{"Tag":"B","Problems":[{"Database":"bank","Kind":"Incomplete"}]}],
		"Databases":[{"Name":"bank","Members":["A","B"]},{"Name":"shop","Members":["A","B"]}]}`), &placement)
	if _, got := placement.describeRemoval("A", nil); err != nil || !slices.Equal(got, []string{"bank"}) {
		t.Errorf("A has the last replica of %q, %v, want bank", got, err)
	}
}
