<!--
  The view of a replication task with another cluster. An external replication connects to the other
  cluster and sends it changes. A hub accepts connections from other clusters, and a sink connects
  to a hub.
-->
<script lang="ts">
  import TaskLoader from "../tasks/TaskLoader.svelte";
  import ReplicationEditor from "./ReplicationEditor.svelte";

  // The initial definition of a new task, by kind. The kind "Replication" is an external
  // replication.
  const DEFAULTS: Record<string, object> = {
    Replication: { ConnectionStringName: "" },
    PullReplicationAsHub: { Mode: "HubToSink" },
    PullReplicationAsSink: { ConnectionStringName: "", Mode: "HubToSink", HubName: "" },
  };
</script>

<TaskLoader createNew={(kind) => ({ Name: "", ...DEFAULTS[kind] })}>
  {#snippet editor(draft)}<ReplicationEditor {draft} />{/snippet}
</TaskLoader>
