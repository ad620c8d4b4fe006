<!-- Confirms the deletion of a subscription, and explains what is deleted with it. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { del } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { subscriptionsPath, type Subscription } from "./subscriptions";

  let { subscription: s, onDeleted, close }: { subscription: Subscription; onDeleted: () => unknown; close: () => void } = $props();

  async function remove() {
    const name = s.SubscriptionName;
    await del(subscriptionsPath(), { query: { taskName: name } });
    notifySuccess(`${name} deleted.`);
    await onDeleted();
  }
</script>

<Confirm title="Delete subscription?" confirmLabel="Delete subscription" onConfirm={remove} {close}>
  <p>
    <b>{s.SubscriptionName}</b> is deleted with its position{s.DeadLetters ? ` and ${pluralize(s.DeadLetters, "dead letter")}` : ""}.
    {#if s.Workers.length}This disconnects {pluralize(s.Workers.length, "worker")}.{/if}
    Your documents don't change.
  </p>
</Confirm>

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
