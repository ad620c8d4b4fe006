<!-- The view of an external replication, a hub or a sink. -->
<script lang="ts">
  import Open from "../tasks/Open.svelte";
  import Editing from "./Editing.svelte";

  const FRESH: Record<string, object> = {
    Replication: { ConnectionStringName: "" },
    PullReplicationAsHub: { Mode: "HubToSink" },
    PullReplicationAsSink: { ConnectionStringName: "", Mode: "HubToSink", HubName: "" },
  };
</script>

<Open fresh={(kind) => ({ Name: "", ...FRESH[kind] })}>
  {#snippet editor(draft)}<Editing {draft} />{/snippet}
</Open>
