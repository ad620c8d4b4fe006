<!--
  Shows the subscription named in the URL. A different name recreates SubscriptionDetails, so that
  its charts do not keep the samples of the previous subscription.
-->
<script lang="ts">
  import { currentRoute } from "../../lib/router.svelte";
  import SubscriptionDetails from "./SubscriptionDetails.svelte";

  const name = $derived(currentRoute.query.name ?? "");
</script>

{#key name}<SubscriptionDetails {name} />{/key}
