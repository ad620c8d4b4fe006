<!-- Confirms the deletion of a subscription, and explains what is deleted with it. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import { del } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { subscriptionsPath, type Subscription } from "./subscriptions";

  let { subscription, onDeleted, close }: { subscription: Subscription; onDeleted: () => unknown; close: () => void } = $props();

  async function remove() {
    const name = subscription.SubscriptionName;
    await del(subscriptionsPath(), { query: { taskName: name } });
    notifySuccess(`${name} deleted.`);
    await onDeleted();
  }
</script>

<Confirm title="Delete subscription?" confirmLabel="Delete subscription" onConfirm={remove} {close}>
  <p>
    <b>{subscription.SubscriptionName}</b> will be deleted with its position{subscription.DeadLetters
      ? ` and ${pluralize(subscription.DeadLetters, "dead letter")}`
      : ""}.
    {#if subscription.Workers.length}This disconnects {pluralize(subscription.Workers.length, "worker")}.{/if}
    Your documents don't change.
  </p>
</Confirm>

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
