<!-- Confirms the deletion of a subscription, and explains what is deleted with it. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { del } from "../../lib/api";
  import { many } from "../../lib/format";
  import { done } from "../../lib/notices.svelte";
  import { route, type Subscription } from "./subscriptions";

  let { subscription: s, deleted, close }: { subscription: Subscription; deleted: () => unknown; close: () => void } = $props();

  async function remove() {
    const name = s.SubscriptionName;
    await del(route(), { query: { taskName: name } });
    done(`${name} deleted.`);
    await deleted();
  }
</script>

<Confirm title="Delete subscription?" act="Delete subscription" yes={remove} {close}>
  <p>
    <b>{s.SubscriptionName}</b> is deleted with its position{s.DeadLetters ? ` and ${many(s.DeadLetters, "dead letter")}` : ""}.
    {#if s.Workers.length}This disconnects {many(s.Workers.length, "worker")}.{/if}
    Your documents don't change.
  </p>
</Confirm>

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
