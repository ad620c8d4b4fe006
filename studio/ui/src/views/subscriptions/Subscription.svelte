<!--
  Shows the subscription named in the URL. A different name recreates the component, with an empty
  history.
-->
<script lang="ts">
  import { currentRoute } from "../../lib/router.svelte";
  import SubscriptionDetails from "./SubscriptionDetails.svelte";

  const name = $derived(currentRoute.query.name ?? "");
</script>

{#key name}<SubscriptionDetails {name} />{/key}
