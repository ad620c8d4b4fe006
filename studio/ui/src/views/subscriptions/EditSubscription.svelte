<!--
  Loads the subscription named in the URL into the editor. Without a name, it starts a new one.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { get } from "../../lib/api";
  import { currentRoute } from "../../lib/router.svelte";
  import SubscriptionEditor from "./SubscriptionEditor.svelte";
  import SubscriptionNotFound from "./SubscriptionNotFound.svelte";
  import { isNotFound, subscriptionsPath, type Definition } from "./subscriptions";

  const name = $derived(currentRoute.query.name ?? "");

  // load is untracked, so that the await block does not call it again when state that it reads
  // changes. That would recreate the editor, and discard the user's input.
  const load = () => untrack(() => get<Definition>(subscriptionsPath("state"), { query: { name } }));
</script>

{#key name}
  {#if name}
    {#await load() then saved}
      <SubscriptionEditor {saved} />
    {:catch e}
      {#if isNotFound(e)}<SubscriptionNotFound {name} />{:else}<ErrorMessage error={e} />{/if}
    {/await}
  {:else}<SubscriptionEditor />{/if}
{/key}
