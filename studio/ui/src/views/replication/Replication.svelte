<!-- The view of an external replication, a hub or a sink. -->
<script lang="ts">
  import TaskLoader from "../tasks/TaskLoader.svelte";
  import ReplicationEditor from "./ReplicationEditor.svelte";

  const DEFAULTS: Record<string, object> = {
    Replication: { ConnectionStringName: "" },
    PullReplicationAsHub: { Mode: "HubToSink" },
    PullReplicationAsSink: { ConnectionStringName: "", Mode: "HubToSink", HubName: "" },
  };
</script>

<TaskLoader createNew={(kind) => ({ Name: "", ...DEFAULTS[kind] })}>
  {#snippet editor(draft)}<ReplicationEditor {draft} />{/snippet}
</TaskLoader>
